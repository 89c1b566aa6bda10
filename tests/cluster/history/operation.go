package history

import "fmt"

// RegistersPerGroup is the number of registers in a group. Each operation uses registers of one
// group only, so that the groups can be checked separately.
const RegistersPerGroup = 3

// Register is the state of a node before or after an operation.
type Register struct {
	Exists bool
	// Number of times it was set since it was created.
	Version int64
	// Revision that last created or set it; 0 if unknown.
	Modified int64
	Value    string
}

type StepKind string

const (
	Get    StepKind = "get"
	Set    StepKind = "set"
	Create StepKind = "create"
	Delete StepKind = "delete"
)

// AnyVersion is the Step.Expected of an unconditional step.
const AnyVersion int64 = -1

type Step struct {
	Kind     StepKind
	Register int // index within the group
	Value    string
	Expected int64
}

// Compare is true if the register exists with this version or, without Exists, if it does not.
type Compare struct {
	Register int
	Exists   bool
	Version  int64
}

// Command is an operation on the registers of a group: a transaction, or a single step.
type Command struct {
	Group      int
	Compares   []Compare
	Then, Else []Step
	// If false, the only step is sent as Get, Set, Create or Delete.
	Transaction bool
}

// ReadOnly reports whether the command has only Get steps.
func (c Command) ReadOnly() bool {
	for _, steps := range [][]Step{c.Then, c.Else} {
		for _, step := range steps {
			if step.Kind != Get {
				return false
			}
		}
	}
	return true
}

// Answer is the answer to a Command.
type Answer struct {
	Revision     int64 // 0 if there is a Reason
	ComparedTrue bool  // whether Then was run, and not Else
	// One for each step that was run: the state of its register afterwards.
	Results []Register
	// Set if the command failed and changed nothing: NO_NODE, NODE_EXISTS or BAD_VERSION.
	Reason     string
	FailedStep int
}

// Operation is a Command with its answer. Its times include all retries.
type Operation struct {
	Client int
	Server int // the server that answered; 0 if none
	Call   Time
	Return Time // Never if the outcome is unknown
	Command
	Answer
	// For reads: LOCAL with this min_revision, or LINEARIZABLE.
	Local       bool
	MinRevision int64
}

func (o Operation) Known() bool { return o.Return != Never }

func (o Operation) String() string {
	return fmt.Sprintf("client %d server %d [%v, %v] %+v -> %+v", o.Client, o.Server, o.Call,
		o.Return, o.Command, o.Answer)
}

// RegisterPath returns the path of a register's node.
func RegisterPath(group, register int) string {
	return fmt.Sprintf("%s/%d-%d", RegistersRoot, group, register)
}
