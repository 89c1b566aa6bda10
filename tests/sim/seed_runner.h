// This is the main function of the programs that run seeds. `Totals` has Add and Line.
//
// PROGRAM FIRST COUNT [JOBS]: runs COUNT seeds in JOBS processes.
// PROGRAM --kept FILE: runs the seeds at the beginning of the file's lines, except comments (#).
// PROGRAM --trace SEED: runs one seed, and prints what happens.
//
// Prints the failed seeds, and finally the totals. Exit status 1: a seed has failed. SIGTERM and
// SIGINT end the program early, with the totals so far and exit status 3.
#ifndef PANDO_SIM_SEED_RUNNER_H_
#define PANDO_SIM_SEED_RUNNER_H_

#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <fstream>
#include <new>
#include <numeric>
#include <string>
#include <vector>

#include "sim/cluster.h"

namespace pando::sim::seeds {

using Seeds = std::vector<uint64_t>;
template <class Totals>
using Run = Totals (*)(uint64_t seed, TraceLine trace);

inline volatile std::sig_atomic_t stop_asked = 0;

inline void OnStop(int) { stop_asked = 1; }

// Without SA_RESTART, because a signal must interrupt wait().
inline void StopOn(void (*handler)(int)) {
  struct sigaction action = {};
  action.sa_handler = handler;
  sigaction(SIGTERM, &action, nullptr);
  sigaction(SIGINT, &action, nullptr);
}

// The progress of a job. It is in shared memory, so that the parent can read it after a crash.
template <class Totals>
struct Job {
  pid_t pid;
  size_t next;  // index of the current seed
  Totals totals;
};

template <class Totals>
void RunJob(Run<Totals> run, Job<Totals>* job, const Seeds& seeds, size_t step) {
  StopOn(SIG_DFL);
  prctl(PR_SET_PDEATHSIG, SIGKILL);  // ends together with its parent
  for (; job->next < seeds.size(); job->next += step) {
    job->totals.Add(run(seeds[job->next], nullptr));
  }
  std::_Exit(0);
}

template <class Totals>
pid_t Start(Run<Totals> run, Job<Totals>* job, const Seeds& seeds, size_t step) {
  const pid_t pid = fork();
  if (pid == 0) RunJob(run, job, seeds, step);
  return pid;
}

template <class Totals>
int RunSeeds(Run<Totals> run, const Seeds& seeds, size_t jobs) {
  using Job = seeds::Job<Totals>;
  void* const shared =
      mmap(nullptr, sizeof(Job) * jobs, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  if (shared == MAP_FAILED) return 2;
  Job* const all = static_cast<Job*>(shared);
  std::fflush(stdout);
  StopOn(OnStop);
  for (size_t i = 0; i < jobs; ++i) {
    new (&all[i]) Job{0, i, {}};
    all[i].pid = Start(run, &all[i], seeds, jobs);
  }
  uint64_t failed = 0;
  for (size_t running = jobs; running > 0;) {
    int status = 0;
    const pid_t pid = wait(&status);
    if (stop_asked) {
      // The current seeds count neither as passed nor as failed.
      for (size_t i = 0; i < jobs; ++i) kill(all[i].pid, SIGKILL);
      break;
    }
    if (pid < 0) return 2;
    for (size_t i = 0; i < jobs; ++i) {
      if (all[i].pid != pid) continue;
      --running;
      if (WIFEXITED(status) && WEXITSTATUS(status) == 0) break;
      ++failed;
      std::printf("FAILED seed %llu\n", static_cast<unsigned long long>(seeds[all[i].next]));
      std::fflush(stdout);
      all[i].next += jobs;
      all[i].pid = Start(run, &all[i], seeds, jobs);
      ++running;
      break;
    }
  }
  Totals totals;
  for (size_t i = 0; i < jobs; ++i) totals.Add(all[i].totals);
  std::printf("%s, %llu failed\n", totals.Line().c_str(), static_cast<unsigned long long>(failed));
  if (failed > 0) return 1;
  return stop_asked ? 3 : 0;
}

inline Seeds Kept(const char* file) {
  std::ifstream in(file);
  Seeds seeds;
  for (std::string line; std::getline(in, line);) {
    if (!line.starts_with('#')) seeds.push_back(std::strtoull(line.c_str(), nullptr, 10));
  }
  return seeds;
}

template <class Totals>
int Main(Run<Totals> run, int argc, char** argv) {
  if (argc == 3 && std::strcmp(argv[1], "--trace") == 0) {
    const Totals totals = run(std::strtoull(argv[2], nullptr, 10), [](const std::string& line) {
      std::printf("%s\n", line.c_str());
      std::fflush(stdout);  // a violation aborts
    });
    std::printf("%s\n", totals.Line().c_str());
    return 0;
  }
  if (argc == 3 && std::strcmp(argv[1], "--kept") == 0) {
    const Seeds seeds = Kept(argv[2]);
    return seeds.empty() ? 2 : RunSeeds(run, seeds, 1);
  }
  if (argc < 3 || argc > 4) {
    std::fprintf(stderr, "usage: %s FIRST COUNT [JOBS] | --kept FILE | --trace SEED\n", argv[0]);
    return 2;
  }
  Seeds seeds(std::strtoull(argv[2], nullptr, 10));
  std::iota(seeds.begin(), seeds.end(), std::strtoull(argv[1], nullptr, 10));
  const size_t jobs = argc == 4 ? std::strtoull(argv[3], nullptr, 10) : 1;
  return RunSeeds(run, seeds, jobs == 0 ? 1 : jobs);
}

}  // namespace pando::sim::seeds

#endif  // PANDO_SIM_SEED_RUNNER_H_
