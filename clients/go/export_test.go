package pando

// StopLeaseTimer makes the session's timer late, as it is at the end of a SIGSTOP.
func (s *Session) StopLeaseTimer() { s.current().lease.Stop() }
