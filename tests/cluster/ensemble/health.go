package ensemble

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"strconv"
	"time"

	pandov1 "pando.test/cluster/gen/pando/v1"
)

// healthTimeout is how long a change of a member's health may take to show.
const healthTimeout = 20 * time.Second

var syncedFollowers = regexp.MustCompile(`zk_synced_followers\t(\d+)`)

// AwaitUnready waits until the member runs but is not ready.
func (m *Member) AwaitUnready() error {
	return await(healthTimeout, fmt.Sprintf("server %d is not ready", m.ID), func() (bool, error) {
		status, _ := m.Readiness()
		return status == http.StatusServiceUnavailable, nil
	})
}

// AwaitHealth waits until the status of every running member shows this verdict on `judged`.
func (e *Ensemble) AwaitHealth(judged *Member, health pandov1.MemberHealth) error {
	var last string
	err := await(healthTimeout, fmt.Sprintf("server %d has %v", judged.ID, health),
		func() (bool, error) {
			for _, member := range e.Running() {
				shown := pandov1.MemberHealth_MEMBER_HEALTH_UNSPECIFIED
				for _, row := range e.status(member).GetMembers() {
					if row.Id == int64(judged.ID) {
						shown = row.Health
					}
				}
				if shown != health {
					last = fmt.Sprintf("server %d shows %v", member.ID, shown)
					return false, nil
				}
			}
			return true, nil
		})
	if err != nil {
		return fmt.Errorf("%w (%s)", err, last)
	}
	return nil
}

// AwaitSyncedFollowers waits until the leader's zk_synced_followers has this value.
func (e *Ensemble) AwaitSyncedFollowers(count int) error {
	return await(healthTimeout, fmt.Sprintf("zk_synced_followers is %d", count),
		func() (bool, error) {
			leader, err := e.Leader()
			if err != nil {
				return false, err
			}
			answer, err := leader.word("mntr")
			found := syncedFollowers.FindSubmatch(answer)
			return found != nil && string(found[1]) == strconv.Itoa(count), err
		})
}

// word returns the answer to one of ZooKeeper's four-letter words.
func (m *Member) word(word string) ([]byte, error) {
	connection, err := m.host.Dial(m.zookeeper)
	if err != nil {
		return nil, err
	}
	defer connection.Close()
	if err := connection.SetDeadline(time.Now().Add(healthTimeout)); err != nil {
		return nil, err
	}
	if _, err := io.WriteString(connection, word); err != nil {
		return nil, err
	}
	return io.ReadAll(connection)
}

// ReadLocally reads a node from the member's own tree, however old that is.
func (m *Member) ReadLocally(path string) error {
	connection, err := m.ensemble.pool.Get(m.ClientAddress())
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.Background(), askTimeout)
	defer cancel()
	_, err = pandov1.NewTreeServiceClient(connection).Get(ctx, &pandov1.GetRequest{Path: path,
		Header: &pandov1.RequestHeader{Consistency: pandov1.Consistency_CONSISTENCY_LOCAL}})
	return err
}
