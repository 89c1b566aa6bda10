#ifndef PANDO_SERVER_RUN_H_
#define PANDO_SERVER_RUN_H_

namespace pando::server {

// Does what the command line of pandod asks for, and returns the exit status.
int Main(int argc, char* const* argv);

}  // namespace pando::server

#endif  // PANDO_SERVER_RUN_H_
