// The data of /zookeeper/config: the membership in the format of ZooKeeper's dynamic configuration.
#ifndef PANDO_MODEL_CONFIG_TEXT_H_
#define PANDO_MODEL_CONFIG_TEXT_H_

#include <string>

#include "model/ids.h"
#include "model/membership.h"

namespace pando::model {

// Returns the addresses that are shown for a member: those that a reconfig gave, if any.
//
// Otherwise the election port stands for nothing, since Pando has one port between servers. It
// differs from that because ZooKeeper's parser rejects equal ports. A ZooKeeper address on the
// loopback interface is then left out: Curator replaces its connection string with these addresses,
// and a client that came through another port or machine could not reach it.
Listing ListingOf(const Member& member);

// Returns true if the member's ports are those of the listing. Hosts have too many spellings.
bool RunsAt(const Member& member, const Listing& listing);

// Returns a line "server.1=host:7401:3888:participant;host:7403" for each member, and last
// "version=1f". A learner that becomes a voter is a participant already, as in ZooKeeper.
std::string ConfigText(const Membership& membership, Revision version);

}  // namespace pando::model

#endif  // PANDO_MODEL_CONFIG_TEXT_H_
