// Package pando is the client of Pando. A Session uses one server at a time and fails over to
// another, applies each write exactly once, and delivers every watch event. docs/clients.md
// describes the guarantees.
//
// CreateNode, GetNode, SetData, DeleteNode and WatchChan take and return plain values. Create, Get
// and the like take the messages of pando.test/client/gen/pando/v1, which have all options. All
// methods are safe for concurrent use.
package pando
