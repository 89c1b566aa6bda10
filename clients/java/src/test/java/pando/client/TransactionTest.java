package pando.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static pando.client.World.options;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import pando.v1.AclEntry;
import pando.v1.CreateRequest;

/** The scenarios of the transaction builder and of ACLs. */
class TransactionTest {
  @RegisterExtension final World world = new World();

  private Options.Builder as(String identity) {
    return options(world.ensemble.endpoints()).identities(identity);
  }

  @Test
  void transactionBuilder() {
    Session session = world.connect();
    String node = world.root + "/node";
    Transaction transaction =
        session
            .transaction()
            .when(Transaction.missing(node), Transaction.exists(world.root))
            .create(node, "a")
            .set(node, "é")
            .otherwise()
            .get(node);
    var then = transaction.commit();
    assertTrue(then.getComparedTrue());
    assertEquals(1, then.getResults(1).getSet().getStat().getVersion());
    var otherwise = transaction.commit();
    assertFalse(otherwise.getComparedTrue());
    assertEquals("é", otherwise.getResults(0).getGet().getData().toStringUtf8());
    Transaction failing =
        session
            .transaction()
            .when(
                Transaction.version(node, 1),
                Transaction.data(node, "é"),
                Transaction.modifyRevision(node, then.getHeader().getRevision()))
            .delete(node)
            .check(world.root, 7);
    assertEquals(
        1,
        assertThrows(PandoException.BadVersion.class, failing::commit)
            .failedOperation()
            .orElseThrow());
    assertTrue(session.exists(node));
  }

  @Test
  void defaultAcl() {
    Session hers = world.connect(as("digest:ann:пароль").defaultAcl("auth::cdrwa"));
    Tree again = world.connect(as("digest:ann:пароль")).linearizable();
    Tree other = world.connect(as("digest:ann:секрет")).linearizable();
    hers.create(world.root + "/node", "");
    hers.transaction().create(world.root + "/then", "").commit();
    hers.transaction()
        .when(Transaction.missing("/"))
        .otherwise()
        .create(world.root + "/else", "")
        .commit();
    hers.register(world.root + "/registered", "");
    for (String name : List.of("/node", "/then", "/else", "/registered")) {
      assertTrue(again.exists(world.root + name));
      assertThrows(PandoException.PermissionDenied.class, () -> other.get(world.root + name));
    }
    assertThrows(PandoException.PermissionDenied.class, () -> other.cache(world.root + "/node"));
    hers.create(
        CreateRequest.newBuilder()
            .setPath(world.root + "/open")
            .addAllAcl(Acls.parse("world:anyone:r"))
            .build());
    assertTrue(other.exists(world.root + "/open"));
  }

  @Test
  void aclsAreParsedAsByTheCommandLine() {
    var acl =
        Acls.parse("ip:::1/128:ca", "auth::cdrwa", "digest:super:D/InIHSb7yEEbrWz8b9l71RjZJU=:dw");
    assertEquals("::1/128", acl.get(0).getIdentity().getId());
    assertEquals(List.of(4 | 16, 31, 8 | 2), acl.stream().map(AclEntry::getPermissions).toList());
    for (String text :
        List.of(
            "",
            "world:anyone",
            "world:anyone:",
            "world:anyone:rxw",
            "digest:ann:secret:r",
            "digest:ann:secret")) {
      var refused = assertThrows(IllegalArgumentException.class, () -> Acls.parse(text));
      assertFalse(refused.getMessage().contains("secret"));
    }
  }

  @Test
  void put() {
    Session ann =
        world.connect(
            World.options(world.ensemble.endpoints())
                .identities("digest:ann:secret")
                .defaultAcl("auth::cdrwa", "world:anyone:r"));
    String path = world.root + "/a/b";
    assertEquals(ann.put(path, "1").getStat(), ann.get(path).getStat());
    assertEquals(0, ann.get(path).getStat().getEphemeralOwner());
    assertEquals(1, World.result(ann.async().put(path, new byte[] {'2'})).getStat().getVersion());
    assertEquals("2", ann.get(path).getData().toStringUtf8());

    Session other = world.connect();
    var denied = PandoException.PermissionDenied.class;
    var plain = assertThrows(denied, () -> other.set(path, ""));
    var put = assertThrows(denied, () -> other.put(path, ""));
    assertEquals(plain.getMessage(), put.getMessage());
    assertEquals(plain.metadata(), put.metadata());
    assertEquals(
        assertThrows(PandoException.Invalid.class, () -> other.set("no-slash", "")).getMessage(),
        assertThrows(PandoException.Invalid.class, () -> other.put("no-slash", "")).getMessage());

    String front = world.ensemble.front(1);
    Session session = world.connect(front);
    world.ensemble.fault("mute", front);
    var resent = session.within(World.PATIENCE).async().put(world.root + "/once", new byte[0]);
    World.eventually(() -> other.exists(world.root + "/once"));
    world.ensemble.fault("cut", front);
    assertEquals(0, World.result(resent).getStat().getVersion());
    assertEquals(0, session.get(world.root + "/once").getStat().getVersion());
  }
}
