package pando

import (
	"context"
	"errors"
	"time"

	"google.golang.org/grpc/codes"

	pandov1 "pando.test/client/gen/pando/v1"
)

// CreateOption is an option of CreateNode.
type CreateOption func(*pandov1.CreateRequest) error

// Ephemeral makes a node that is deleted when its session ends.
func Ephemeral() CreateOption { return withKind(pandov1.NodeKind_NODE_KIND_EPHEMERAL, 0) }

// Container makes a node that is deleted some time after its last child.
func Container() CreateOption { return withKind(pandov1.NodeKind_NODE_KIND_CONTAINER, 0) }

// WithTTL makes a node that is deleted once it has no children and is unchanged for this long.
func WithTTL(ttl time.Duration) CreateOption {
	return withKind(pandov1.NodeKind_NODE_KIND_TTL, ttl)
}

func withKind(kind pandov1.NodeKind, ttl time.Duration) CreateOption {
	return func(request *pandov1.CreateRequest) error {
		if request.Kind != pandov1.NodeKind_NODE_KIND_UNSPECIFIED {
			return failure(InvalidArgument, codes.InvalidArgument,
				"a node can have only one of the options Ephemeral, Container and WithTTL")
		}
		request.Kind, request.TtlMs = kind, ttl.Milliseconds()
		return nil
	}
}

// Sequential appends an increasing number to the node's name.
func Sequential() CreateOption {
	return func(request *pandov1.CreateRequest) error {
		request.Sequential = true
		return nil
	}
}

// WithParents also creates the missing ancestors.
func WithParents() CreateOption {
	return func(request *pandov1.CreateRequest) error {
		request.CreateParents = true
		return nil
	}
}

// IfNotExists leaves an existing node as it is, instead of failing with NodeExists.
func IfNotExists() CreateOption {
	return func(request *pandov1.CreateRequest) error {
		request.IfNotExists = true
		return nil
	}
}

// WithACL gives the node an ACL, as entries for ParseACL.
func WithACL(entries ...string) CreateOption {
	return func(request *pandov1.CreateRequest) (err error) {
		request.Acl, err = ParseACL(entries...)
		return err
	}
}

// CreateNode creates a node, and returns its path, with the number if it is sequential.
func (s *Session) CreateNode(ctx context.Context, path string, data []byte,
	options ...CreateOption) (string, error) {
	request := &pandov1.CreateRequest{Path: path, Data: data}
	for _, apply := range options {
		if err := apply(request); err != nil {
			return "", err
		}
	}
	response, err := s.Create(ctx, request)
	return response.GetPath(), err
}

// GetNode returns a node, or fails with NoNode.
func (s *Session) GetNode(ctx context.Context, path string) (*Node, error) {
	response, err := s.Get(ctx, &pandov1.GetRequest{Path: path})
	if err != nil {
		return nil, err
	}
	return newNode(path, response.Data, response.Stat), nil
}

// Exists reports whether a node exists.
func (s *Session) Exists(ctx context.Context, path string) (bool, error) {
	_, err := s.Get(ctx, &pandov1.GetRequest{Path: path, WithoutData: true})
	if errors.Is(err, NoNode) {
		return false, nil
	}
	return err == nil, err
}

// SetData replaces a node's data, whatever its version.
func (s *Session) SetData(ctx context.Context, path string, data []byte) error {
	_, err := s.Set(ctx, &pandov1.SetRequest{Path: path, Data: data})
	return err
}

// SetDataIfVersion replaces a node's data, or fails with BadVersion.
func (s *Session) SetDataIfVersion(ctx context.Context, path string, data []byte,
	version int64) error {
	_, err := s.Set(ctx, &pandov1.SetRequest{Path: path, Data: data, ExpectedVersion: &version})
	return err
}

// Put replaces a node's data, or creates it as a persistent node, with its missing parents and the
// DefaultACL. It is one atomic request, and returns the node's Stat. It needs the permission to
// write or create the node, and also to read it if it exists.
func (s *Session) Put(ctx context.Context, path string, data []byte) (*pandov1.Stat, error) {
	// A create without a path takes the path and the data of the set, so they are sent only once.
	create := &pandov1.CreateRequest{CreateParents: true}
	response, err := s.Txn().If(IfExists(path)).Then(OpSet(path, data)).Else(Op(create)).Commit(ctx)
	if err != nil {
		// The caller did not ask for a transaction, so the error must not name an operation of one.
		return nil, callFailure(err).without("branch", "failed_operation")
	}
	if response.ComparedTrue {
		return response.Results[0].GetSet().GetStat(), nil
	}
	return response.Results[0].GetCreate().GetStat(), nil
}

// DeleteNode deletes a node that has no children, whatever its version.
func (s *Session) DeleteNode(ctx context.Context, path string) error {
	_, err := s.Delete(ctx, &pandov1.DeleteRequest{Path: path})
	return err
}

// DeleteNodeIfVersion deletes a node that has no children, or fails with BadVersion.
func (s *Session) DeleteNodeIfVersion(ctx context.Context, path string, version int64) error {
	_, err := s.Delete(ctx, &pandov1.DeleteRequest{Path: path, ExpectedVersion: &version})
	return err
}

// DeleteSubtree deletes a node and its descendants.
func (s *Session) DeleteSubtree(ctx context.Context, path string) error {
	_, err := s.Delete(ctx, &pandov1.DeleteRequest{Path: path, Recursive: true})
	return err
}
