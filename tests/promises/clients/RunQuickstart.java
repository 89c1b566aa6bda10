import java.lang.reflect.Method;
import pando.client.Session;
import pando.client.quickstart.Quickstart;

/** Runs the programs of a release's README on the servers in PANDO_ENDPOINTS. */
final class RunQuickstart {
  private RunQuickstart() {}

  public static void main(String[] arguments) throws Exception {
    String endpoints = System.getenv("PANDO_ENDPOINTS");
    Quickstart.main(endpoints.split(","));
    // Release 0.1.0 has no such method.
    for (Method method : Quickstart.class.getMethods()) {
      if (method.getName().equals("objects")) {
        try (Session session = Session.connect(endpoints)) {
          method.invoke(null, session);
        }
      }
    }
  }
}
