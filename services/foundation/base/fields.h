// A codec lists the fields of each struct once, in a function that serves both directions:
//
//   void Fields(auto& v, Of<VoteRequest> auto& m) { v(m.term, m.last_index); }
//
// `v` is either an encoder, for which `m` is const, or a decoder, which fills `m`.
#ifndef PANDO_BASE_FIELDS_H_
#define PANDO_BASE_FIELDS_H_

#include <concepts>
#include <type_traits>

namespace pando::base {

// This holds if M is T or const T.
template <class M, class T>
concept Of = std::same_as<std::remove_const_t<M>, T>;

}  // namespace pando::base

#endif  // PANDO_BASE_FIELDS_H_
