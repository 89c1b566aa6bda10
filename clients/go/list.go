package pando

import (
	"context"
	"errors"
	"iter"

	"google.golang.org/protobuf/proto"

	pandov1 "pando.test/client/gen/pando/v1"
)

// The largest page that a server gives.
const pageSizeMax = 10_000

// List returns one page of a node's children. All pages are of the first page's revision. A later
// page fails with Compacted once the server has forgotten that revision.
func (s *Session) List(ctx context.Context, request *pandov1.ListRequest) (
	*pandov1.ListResponse, error) {
	request, consistency := bare(request)
	result, err := s.read(ctx, consistency, listField, request)
	return result.GetList(), err
}

// Children returns all children of a node as of one revision, ordered by name. It reads one page at
// a time, of up to 10,000 children by default. If the loop is so slow that the server forgets that
// revision, it ends with Compacted.
func (s *Session) Children(ctx context.Context, request *pandov1.ListRequest) iter.Seq2[
	*pandov1.ListEntry, error] {
	return func(yield func(*pandov1.ListEntry, error) bool) {
		request := proto.CloneOf(request)
		if request.PageSize == 0 {
			request.PageSize = pageSizeMax
		}
		for {
			page, err := s.List(ctx, request)
			if err != nil {
				yield(nil, err)
				return
			}
			for _, entry := range page.Entries {
				if !yield(entry, nil) {
					return
				}
			}
			if request.PageToken = page.NextPageToken; len(request.PageToken) == 0 {
				return
			}
		}
	}
}

// ChildNames returns the names of a node's children as of one revision, in order. If the server
// forgets that revision between two pages, it begins again, until the call's time is up.
func (s *Session) ChildNames(ctx context.Context, path string) ([]string, error) {
	limited, cancel := s.bound(ctx)
	defer cancel()
	for {
		names, err := s.childNames(ctx, path)
		if !errors.Is(err, Compacted) {
			return names, err
		}
		if limited.Err() != nil {
			return nil, notAnswered(limited, err)
		}
	}
}

func (s *Session) childNames(ctx context.Context, path string) ([]string, error) {
	var names []string
	for entry, err := range s.Children(ctx, &pandov1.ListRequest{Path: path}) {
		if err != nil {
			return nil, err
		}
		names = append(names, entry.Name)
	}
	return names, nil
}
