#ifndef PANDO_PROCESS_BUNDLED_PLUGINS_H_
#define PANDO_PROCESS_BUNDLED_PLUGINS_H_

namespace pando::server {

// The release tarball has its own copies of Cyrus SASL and OpenSSL (scripts/bundle-libraries). This
// function makes those libraries load the plugins that came with them, unless the environment names
// other plugins. It sets environment variables, so it must be called before any thread is started.
void UseBundledPlugins();

}  // namespace pando::server

#endif  // PANDO_PROCESS_BUNDLED_PLUGINS_H_
