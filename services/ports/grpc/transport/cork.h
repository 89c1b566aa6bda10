// Cork: joins the responses that gRPC writes to one connection in a row into few TCP segments.
//
// gRPC writes the response of each unary call at once, and has no option to wait for the next. Each
// of these writes passes through the kernel's network stack and wakes the client. So the program
// defines sendmsg(2), which gRPC then calls instead of libc's.
//
// While a Cork exists, its thread's first write to each socket leaves at once, so a client with one
// call in flight loses no time. Later writes wait in the kernel until they fill a segment, or until
// the Cork is destroyed. A thread has at most one Cork, and must not block while it has it.
#ifndef PANDO_TRANSPORT_CORK_H_
#define PANDO_TRANSPORT_CORK_H_

namespace pando::transport {

class Cork {
 public:
  Cork();
  ~Cork();
  Cork(const Cork&) = delete;
  Cork& operator=(const Cork&) = delete;
};

}  // namespace pando::transport

#endif  // PANDO_TRANSPORT_CORK_H_
