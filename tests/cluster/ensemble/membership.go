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

// Join starts a new server with an empty disk that joins the ensemble. Once ready, it is a learner.
func (e *Ensemble) Join() (*Member, error) {
	member, err := e.newMember(e.lastID + 1)
	if err != nil {
		return nil, err
	}
	member.origin = e.joinFlag()
	e.Members = append(e.Members, member)
	e.publish()
	return member, member.Spawn()
}

func (e *Ensemble) joinFlag() string {
	var peers []string
	for _, other := range e.Running() {
		peers = append(peers, other.PeerAddress())
	}
	return "--join=" + strings.Join(peers, ",")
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
