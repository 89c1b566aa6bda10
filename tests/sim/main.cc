// sim_seeds runs seeds of a simulated ensemble. seed_runner.h describes its arguments.
#include "sim/cluster.h"
#include "sim/seed_runner.h"

int main(int argc, char** argv) {
  return pando::sim::seeds::Main(pando::sim::RunCluster, argc, argv);
}
