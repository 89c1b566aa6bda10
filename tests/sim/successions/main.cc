// sim_successions runs seeds of restores and recoveries. seed_runner.h describes its arguments.
#include "sim/seed_runner.h"
#include "sim/successions/random_run.h"

int main(int argc, char** argv) {
  return pando::sim::seeds::Main(pando::sim::RunSuccessions, argc, argv);
}
