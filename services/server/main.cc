// pandod: one server of an ensemble.
#include "server/run.h"

int main(int argc, char** argv) { return pando::server::Main(argc, argv); }
