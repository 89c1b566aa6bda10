package load

import (
	"context"
	"crypto/rand"
	"fmt"
	"time"

	"google.golang.org/grpc"

	"pando.test/cluster/client"
	pandov1 "pando.test/cluster/gen/pando/v1"
)

// bulkRoot is not below history.Root and is not watched. Its nodes only fill logs and snapshots.
const bulkRoot = "/bulk"

const bulkTimeout = 2 * time.Minute

// Large creates a node with `bytes` of random data through one server. It makes one attempt and
// waits long for the answer, since a retry would only add to what a narrow link has to carry.
func (l *Load) Large(address string, bytes int) error {
	ctx, cancel := context.WithTimeout(context.Background(), finishTimeout)
	defer cancel()
	connection, err := l.pool.Get(address)
	if err != nil {
		return err
	}
	data := make([]byte, bytes)
	if _, err := rand.Read(data); err != nil {
		return err
	}
	_, err = pandov1.NewTreeServiceClient(connection).Create(ctx, &pandov1.CreateRequest{
		Path: bulkRoot + "/" + rand.Text(), Data: data, CreateParents: true})
	return err
}

// Bulk makes `times` sequential writes of `bytes` each.
func (l *Load) Bulk(times, bytes int) error {
	ctx, cancel := context.WithTimeout(context.Background(), bulkTimeout)
	defer cancel()
	caller := l.newCaller()
	data := make([]byte, bytes)
	for i := range times {
		path := fmt.Sprintf("%s/%d", bulkRoot, i%16)
		err := caller.Until(ctx, func(ctx context.Context, _ client.Endpoint, c *grpc.ClientConn) error {
			tree := pandov1.NewTreeServiceClient(c)
			_, err := tree.Set(ctx, &pandov1.SetRequest{Path: path, Data: data})
			if err == nil || client.Failed(err).Reason != "NO_NODE" {
				return err
			}
			_, err = tree.Create(ctx, &pandov1.CreateRequest{
				Path: path, Data: data, CreateParents: true, IfNotExists: true})
			return err
		})
		if err != nil {
			return fmt.Errorf("set %s: %w", path, err)
		}
	}
	return nil
}
