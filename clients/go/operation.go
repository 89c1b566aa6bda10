package pando

import (
	"context"
	"math"
	"sync"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	pandov1 "pando.test/client/gen/pando/v1"
)

// An operation with a larger buffer is not recycled, so that one large write does not pin memory.
const recycledBytesMax = 4096

// The fields of PipelineOperation. An operation is framed by hand, because the protobuf library
// encodes a oneof by reflection.
var (
	createField   = operationField("create")
	getField      = operationField("get")
	setField      = operationField("set")
	deleteField   = operationField("delete")
	listField     = operationField("list")
	getAclField   = operationField("get_acl")
	setAclField   = operationField("set_acl")
	transactField = operationField("transact")
	syncField     = operationField("sync")
)

func operationField(name protoreflect.Name) protowire.Number {
	return (&pandov1.PipelineOperation{}).ProtoReflect().Descriptor().Fields().ByName(name).Number()
}

// operation is a request that is sent on one Pipeline after another until it is answered.
type operation struct {
	backlog     *backlog
	field       protowire.Number // of PipelineOperation
	encoded     []byte           // the request in that field
	isWrite     bool
	consistency pandov1.Consistency
	late        *time.Timer   // abandons it
	done        chan struct{} // gets one item when it has ended

	// Guarded by the backlog's mutex until it has ended.
	id     int64
	sent   bool // a server may have received it
	ended  bool // answered, failed or abandoned
	result *pandov1.PipelineResult
	err    error
}

// Operations are used again with their channel, timer and buffer. Making and collecting these would
// take much of a call's processor time.
var spareOperations = sync.Pool{New: func() any {
	o := &operation{done: make(chan struct{}, 1)}
	o.late = time.AfterFunc(math.MaxInt64, o.abandon)
	o.late.Stop()
	return o
}}

func newOperation(b *backlog, field protowire.Number, request proto.Message) (*operation, error) {
	o := spareOperations.Get().(*operation)
	encoded, err := appendEncoded(o.encoded, request, operationBytesMax)
	if err != nil {
		return nil, err
	}
	o.backlog, o.field, o.encoded = b, field, encoded
	return o, nil
}

// abandon fails the operation with Timeout, unless it has ended.
func (o *operation) abandon() { o.backlog.abandon(o, notAnswered(context.Background(), nil)) }

// recycle makes the operation available to another call. Nothing else may refer to it any more.
func (o *operation) recycle() {
	if cap(o.encoded) <= recycledBytesMax {
		*o = operation{encoded: o.encoded[:0], late: o.late, done: o.done}
		spareOperations.Put(o)
	}
}

// encode returns the encoding of a request, or an error if no server would accept the request.
// Sending such a request would break the connection, and then each one on which it is retried.
func encode(request proto.Message) ([]byte, error) {
	return appendEncoded(nil, request, requestBytesMax)
}

func appendEncoded(buffer []byte, request proto.Message, bytesMax int) ([]byte, error) {
	encoded, err := proto.MarshalOptions{}.MarshalAppend(buffer, request)
	if err != nil { // a string is not UTF-8
		return nil, failure(InvalidArgument, codes.InvalidArgument, "%v", err)
	}
	if len(encoded) > bytesMax {
		return nil, failure(TooLarge, codes.InvalidArgument,
			"a request of %d bytes is over the limit of %d", len(encoded), bytesMax)
	}
	return encoded, nil
}

// pack returns the operations as they are encoded in a PipelineRequest. Each was encoded by its
// caller, so that it is neither cloned nor encoded a second time.
func pack(operations []*operation) []byte {
	const operationsField, requestIDField, framingMax = 2, 1, 24
	size := 0
	for _, o := range operations {
		size += len(o.encoded) + framingMax
	}
	packed := make([]byte, 0, size)
	for _, o := range operations {
		id := uint64(o.id)
		length := protowire.SizeTag(requestIDField) + protowire.SizeVarint(id) +
			protowire.SizeTag(o.field) + protowire.SizeBytes(len(o.encoded))
		packed = protowire.AppendTag(packed, operationsField, protowire.BytesType)
		packed = protowire.AppendVarint(packed, uint64(length))
		packed = protowire.AppendTag(packed, requestIDField, protowire.VarintType)
		packed = protowire.AppendVarint(packed, id)
		packed = protowire.AppendTag(packed, o.field, protowire.BytesType)
		packed = protowire.AppendBytes(packed, o.encoded)
	}
	return packed
}

// addHeader gives the response in a result the header of its message, with its own revision. It
// uses no reflection, which would take a tenth of a call's processor time.
func addHeader(result *pandov1.PipelineResult, shared *pandov1.ResponseHeader) {
	header := &pandov1.ResponseHeader{
		ClusterId: shared.GetClusterId(), ServerId: shared.GetServerId(), Revision: result.Revision,
		Term: shared.GetTerm(), StreamRevision: shared.GetStreamRevision()}
	switch r := result.Result.(type) {
	case *pandov1.PipelineResult_Create:
		r.Create.Header = header
	case *pandov1.PipelineResult_Get:
		r.Get.Header = header
	case *pandov1.PipelineResult_Set:
		r.Set.Header = header
	case *pandov1.PipelineResult_Delete:
		r.Delete.Header = header
	case *pandov1.PipelineResult_List:
		r.List.Header = header
	case *pandov1.PipelineResult_GetAcl:
		r.GetAcl.Header = header
	case *pandov1.PipelineResult_SetAcl:
		r.SetAcl.Header = header
	case *pandov1.PipelineResult_Transact:
		r.Transact.Header = header
	}
}
