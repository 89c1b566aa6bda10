// Fuzzes PEM files and key stores: whatever they hold is refused, or survives everything that a
// server does with it.
#include "fuzz.h"
#include "tls/client_connection.h"
#include "tls/key_store.h"
#include "tls/pem.h"
#include "tls/trial.h"

FUZZ(bytes) {
  namespace tls = pando::tls;
  const std::string pem =
      tls::IsKeyStore(bytes)
          ? tls::KeyStoreToPem(bytes, "secret", tls::StoreContent::kIdentity).value_or("")
          : tls::NormalizePem(bytes);
  const auto certificates = tls::ReadCertificates(pem);
  if (!certificates.ok()) return;
  const auto key = tls::ReadPrivateKey(pem);
  if (!key.ok()) return;
  const tls::Material material{.certificate_pem = tls::WritePem(*certificates),
                               .key_pem = tls::WritePem(*key),
                               .ca_pem = pem,
                               .own = tls::Describe(certificates->front().get())};
  if (!tls::TryHandshake(material).ok()) return;
  (void)tls::FindRejection(material, material.own.not_before, /*mutual=*/true);
  CHECK(tls::MakeClientConnection(material, std::string(bytes.substr(0, 8))) != nullptr);
}
