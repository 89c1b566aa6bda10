// What a directory holds besides Pando's files, for the commands that are given a data dir.
#ifndef PANDO_SERVER_FOREIGN_FILES_H_
#define PANDO_SERVER_FOREIGN_FILES_H_

#include <filesystem>
#include <string>
#include <vector>

#include "base/status.h"
#include "posix/posix_disk.h"

namespace pando::server {

// Returns the names in the directory, sorted, without those that a fresh volume or a deployment
// puts there. No names: the directory is empty.
absl::StatusOr<std::vector<std::string>> ListContents(posix::PosixDisk* disk);

// Return, or delete, the entries of a data directory that are Pando's. Both ignore errors.
std::vector<std::filesystem::path> EntriesOfPando(const std::string& data_dir);
void DeleteEntriesOfPando(const std::string& data_dir);

// Names the first few for a message, and the program that they belong to if that is known:
// "data of ZooKeeper (myid, version-2)", "a.txt, b.txt".
std::string DescribeContents(posix::PosixDisk* disk, const std::vector<std::string>& names);

// Returns a sentence to append to an error, with the period before it, if there is a way to move
// the data of that program to Pando. Otherwise, it is empty.
std::string AdviceOnContents(posix::PosixDisk* disk, const std::vector<std::string>& names);

// Called before a server writes to its data dir. Returns FAILED_PRECONDITION if it is not Pando's
// yet and holds the data of a known program: the operator expects that data to be served, or has
// mixed up two directories. Other files only get a warning.
absl::Status CheckForeignFiles(posix::PosixDisk* disk);

}  // namespace pando::server

#endif  // PANDO_SERVER_FOREIGN_FILES_H_
