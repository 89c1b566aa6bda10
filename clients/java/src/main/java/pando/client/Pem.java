package pando.client;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PublicKey;
import java.security.Signature;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.Arrays;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Turns PEM texts as tools write them and people save them into the only form that gRPC reads. All
 * methods throw {@link UnusableCredentials}, with the cause, for a text that cannot be used.
 */
final class Pem {
  private static final Pattern CERTIFICATE =
      Pattern.compile("-----BEGIN [A-Z0-9 ]*CERTIFICATE-----([^-]+)-----END ");
  private static final Pattern KEY =
      Pattern.compile("-----BEGIN (RSA |EC )?PRIVATE KEY-----([^-]+)-----END ");
  // Tags of DER.
  private static final int INTEGER = 0x02;
  private static final int OCTET_STRING = 0x04;
  private static final int SEQUENCE = 0x30;

  private Pem() {}

  /** Returns only the certificates of the text. */
  static byte[] certificates(PemText text) {
    return String.join("", blocks(text).values()).getBytes(US_ASCII);
  }

  static X509Certificate firstCertificate(PemText text) {
    return blocks(text).keySet().iterator().next();
  }

  /**
   * Returns the first certificate of the text, followed by its issuers. Java's key stores refuse a
   * chain with any other, such as the second CA that a profile has during a rotation.
   */
  static byte[] chain(PemText text) {
    Map<X509Certificate, String> unused = blocks(text);
    StringBuilder pem = new StringBuilder();
    Optional<X509Certificate> next = unused.keySet().stream().findFirst();
    while (next.isPresent()) {
      X509Certificate link = next.get();
      pem.append(unused.remove(link));
      next = unused.keySet().stream().filter(one -> hasIssued(one, link)).findFirst();
    }
    return pem.toString().getBytes(US_ASCII);
  }

  /** Returns the distinct certificates of the text in their order, each with its clean block. */
  private static Map<X509Certificate, String> blocks(PemText text) {
    Map<X509Certificate, String> blocks = new LinkedHashMap<>();
    for (Matcher found = CERTIFICATE.matcher(text.contents); found.find(); ) {
      byte[] der = decode(text, found.group(1));
      // The certificate is parsed here, because gRPC's error would not name the damaged text.
      blocks.put(parse(text, der), block("CERTIFICATE", der));
    }
    if (blocks.isEmpty()) {
      throw text.lacks("CERTIFICATE");
    }
    return blocks;
  }

  private static boolean hasIssued(X509Certificate issuer, X509Certificate certificate) {
    try {
      certificate.verify(issuer.getPublicKey());
      return issuer.getSubjectX500Principal().equals(certificate.getIssuerX500Principal());
    } catch (GeneralSecurityException signedByAnother) {
      return false;
    }
  }

  /** Returns the private key that belongs to {@code own}, in PKCS #8 form. */
  static byte[] privateKey(PemText text, PublicKey own) {
    String pem = text.contents;
    if (pem.contains("BEGIN ENCRYPTED ") || pem.contains("4,ENCRYPTED")) {
      throw text.unusable("it is encrypted; decrypt it with `openssl pkey`");
    }
    Matcher found = KEY.matcher(pem);
    if (!found.find()) {
      throw text.lacks("PRIVATE KEY");
    }
    byte[] der = decode(text, found.group(2));
    try {
      byte[] pkcs8 = found.group(1) == null ? der : wrap(der, own);
      checkPair(text, pkcs8, own);
      return block("PRIVATE KEY", pkcs8).getBytes(US_ASCII);
    } catch (GeneralSecurityException cause) {
      throw text.unusable("it is not the key of the certificate, or one of them is damaged", cause);
    }
  }

  private static X509Certificate parse(PemText text, byte[] certificate) {
    try {
      return (X509Certificate)
          CertificateFactory.getInstance("X.509")
              .generateCertificate(new ByteArrayInputStream(certificate));
    } catch (CertificateException cause) {
      throw text.unusable("a certificate in it is damaged", cause);
    }
  }

  private static void checkPair(PemText text, byte[] pkcs8, PublicKey own)
      throws GeneralSecurityException {
    String algorithm = own.getAlgorithm();
    Signature signature =
        switch (algorithm) {
          case "RSA" -> Signature.getInstance("SHA256withRSA");
          case "EC" -> Signature.getInstance("SHA256withECDSA");
          default ->
              throw text.unusable(
                  "gRPC for Java cannot use " + algorithm + "; use an ECDSA or RSA key");
        };
    signature.initSign(
        KeyFactory.getInstance(algorithm).generatePrivate(new PKCS8EncodedKeySpec(pkcs8)));
    byte[] signed = signature.sign();
    signature.initVerify(own);
    if (!signature.verify(signed)) {
      throw text.unusable("it is not the key of the certificate");
    }
  }

  /**
   * Wraps a PKCS #1 or SEC 1 key. PKCS #8 adds a version and the algorithm, which is also the first
   * field of the public key (RFC 5208, RFC 5280).
   */
  private static byte[] wrap(byte[] key, PublicKey own) {
    byte[] encoded = own.getEncoded();
    int lengthBytes = encoded[1] < 0 ? encoded[1] & 0x7f : 0;
    int start = 2 + lengthBytes;
    // The algorithm of RSA or of a named curve has fewer than 128 bytes.
    byte[] algorithm = Arrays.copyOfRange(encoded, start, start + 2 + (encoded[start + 1] & 0x7f));
    return der(SEQUENCE, der(INTEGER, new byte[] {0}), algorithm, der(OCTET_STRING, key));
  }

  private static byte[] der(int tag, byte[]... parts) {
    int length = Arrays.stream(parts).mapToInt(part -> part.length).sum();
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    out.write(tag);
    if (length >= 0x100) {
      out.write(0x82);
      out.write(length >> 8);
    } else if (length >= 0x80) {
      out.write(0x81);
    }
    out.write(length);
    for (byte[] part : parts) {
      out.writeBytes(part);
    }
    return out.toByteArray();
  }

  private static byte[] decode(PemText text, String base64) {
    try {
      return Base64.getMimeDecoder().decode(base64);
    } catch (IllegalArgumentException cause) {
      throw text.unusable("its PEM text is damaged", cause);
    }
  }

  private static String block(String label, byte[] der) {
    String base64 = Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(der);
    return "-----BEGIN " + label + "-----\n" + base64 + "\n-----END " + label + "-----\n";
  }
}
