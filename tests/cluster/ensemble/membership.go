package ensemble

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"pando.test/cluster/client"
	pandov1 "pando.test/cluster/gen/pando/v1"
)

const changeTimeout = 30 * time.Second

// Join adds a learner, and starts its server with an empty disk.
func (e *Ensemble) Join() (*Member, error) {
	member, err := e.NewJoiner()
	if err != nil {
		return nil, err
	}
	if err := e.Add(member, false); err != nil {
		return nil, err
	}
	return member, member.Spawn()
}

// NewJoiner prepares a new server that joins the ensemble once it is added and started.
func (e *Ensemble) NewJoiner() (*Member, error) {
	member, err := e.newMember(e.lastID + 1)
	if err != nil {
		return nil, err
	}
	member.origin = e.joinFlag()
	e.Members = append(e.Members, member)
	e.publish()
	return member, nil
}

func (e *Ensemble) joinFlag() string {
	var peers []string
	for _, other := range e.Running() {
		peers = append(peers, other.PeerAddress())
	}
	return "--join=" + strings.Join(peers, ",")
}

// Add adds a learner, which may become a voter once it has caught up. It need not run yet.
func (e *Ensemble) Add(member *Member, becomesVoter bool) error {
	return e.change(fmt.Sprintf("add server %d", member.ID),
		func(ctx context.Context, service pandov1.ClusterServiceClient) error {
			_, err := service.AddMember(ctx, &pandov1.AddMemberRequest{
				Id: int64(member.ID), BecomesVoter: becomesVoter,
				Addresses: &pandov1.ServerAddresses{Peer: member.PeerAddress()}})
			return err
		})
}

// Row returns what the committed membership says about a member, or nil if it has no such member.
func (e *Ensemble) Row(id int) (row *pandov1.Member, err error) {
	err = e.change("list the members",
		func(ctx context.Context, service pandov1.ClusterServiceClient) error {
			list, err := service.ListMembers(ctx, &pandov1.ListMembersRequest{
				Header: &pandov1.RequestHeader{Consistency: pandov1.Consistency_CONSISTENCY_LINEARIZABLE}})
			for _, member := range list.GetMembers() {
				if member.Id == int64(id) {
					row = member
				}
			}
			return err
		})
	return row, err
}

// AwaitVoter waits until a member is ready and a voter. Readiness comes first, because until then
// the membership may still show the voter that the member was before it lost its data.
func (e *Ensemble) AwaitVoter(member *Member) error {
	if err := member.AwaitReady(); err != nil {
		return err
	}
	return await(changeTimeout, fmt.Sprintf("server %d is a voter", member.ID), func() (bool, error) {
		row, err := e.Row(member.ID)
		return row.GetRole() == pandov1.MemberRole_MEMBER_ROLE_VOTER, err
	})
}

// Promote makes a learner a voter. It waits until the learner has caught up.
func (e *Ensemble) Promote(id int) error {
	return e.change(fmt.Sprintf("promote server %d", id),
		func(ctx context.Context, service pandov1.ClusterServiceClient) error {
			_, err := service.PromoteMember(ctx, &pandov1.PromoteMemberRequest{Id: int64(id)})
			return err
		})
}

// Remove removes a member from the ensemble, from Members and from Endpoints. Its process
// continues.
func (e *Ensemble) Remove(id int) error {
	err := e.change(fmt.Sprintf("remove server %d", id),
		func(ctx context.Context, service pandov1.ClusterServiceClient) error {
			_, err := service.RemoveMember(ctx, &pandov1.RemoveMemberRequest{Id: int64(id)})
			if client.Failed(err).Reason == "NO_NODE" {
				return nil // an earlier attempt has succeeded
			}
			return err
		})
	if err != nil {
		return err
	}
	var left []*Member
	for _, member := range e.Members {
		if member.ID != id {
			left = append(left, member)
			continue
		}
		member.client.Close()
		member.peer.Close()
	}
	e.Members = left
	e.publish()
	return nil
}

// Retire removes a member from the ensemble and then kills it.
func (e *Ensemble) Retire(member *Member) error {
	if err := e.Remove(member.ID); err != nil {
		return err
	}
	return member.Kill()
}

// TransferLeadership makes a voter the leader.
func (e *Ensemble) TransferLeadership(to int) error {
	return e.change(fmt.Sprintf("hand over to server %d", to),
		func(ctx context.Context, service pandov1.ClusterServiceClient) error {
			_, err := service.TransferLeadership(ctx, &pandov1.TransferLeadershipRequest{Id: int64(to)})
			return err
		})
}

// FinalizeUpgrade does what `pando finalize-upgrade` does.
func (e *Ensemble) FinalizeUpgrade() error {
	return e.change("finalize the upgrade",
		func(ctx context.Context, service pandov1.ClusterServiceClient) error {
			_, err := service.FinalizeUpgrade(ctx, &pandov1.FinalizeUpgradeRequest{})
			return err
		})
}

// change calls `order` for one server after another until it succeeds. It may be called repeatedly.
func (e *Ensemble) change(what string,
	order func(context.Context, pandov1.ClusterServiceClient) error) error {
	var last error
	next := 0
	err := await(changeTimeout, what, func() (bool, error) {
		running := e.Running()
		service, err := e.service(running[next%len(running)])
		if err != nil {
			return false, err
		}
		next++
		ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
		defer cancel()
		last = order(ctx, service)
		return last == nil, nil
	})
	if err != nil {
		return errors.Join(err, last)
	}
	return nil
}
