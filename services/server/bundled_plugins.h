#ifndef PANDO_SERVER_BUNDLED_PLUGINS_H_
#define PANDO_SERVER_BUNDLED_PLUGINS_H_

namespace pando::server {

// The tarball has its own copies of Cyrus SASL and OpenSSL (scripts/bundle-libraries). This makes
// them load the plugins that came with them, unless the environment names others. It must be called
// before any thread is started.
void UseBundledPlugins();

}  // namespace pando::server

#endif  // PANDO_SERVER_BUNDLED_PLUGINS_H_
