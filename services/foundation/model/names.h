// Names: a list of strings in one block of memory. A list of children is the largest usual reply,
// and a string for each name would cost more than finding and encoding it.
#ifndef PANDO_MODEL_NAMES_H_
#define PANDO_MODEL_NAMES_H_

#include <cstddef>
#include <initializer_list>
#include <string>
#include <string_view>
#include <vector>

namespace pando::model {

class Names {
 public:
  Names() = default;
  Names(std::initializer_list<std::string_view> names) {
    for (const std::string_view name : names) Add(name);
  }

  void Reserve(size_t count, size_t bytes) {
    ends_.reserve(count);
    text_.reserve(bytes);
  }
  [[gnu::flatten]] void Add(std::string_view name) { ends_.push_back(text_.append(name).size()); }

  size_t size() const { return ends_.size(); }
  // The length of all names together.
  size_t bytes() const { return text_.size(); }
  // Calls `visit` with a view of each name.
  void ForEach(auto&& visit) const {
    size_t begin = 0;
    for (const size_t end : ends_) {
      visit(std::string_view(text_.data() + begin, end - begin));
      begin = end;
    }
  }
  std::vector<std::string> Copy() const {
    std::vector<std::string> names;
    names.reserve(size());
    ForEach([&names](std::string_view name) { names.emplace_back(name); });
    return names;
  }

  friend bool operator==(const Names&, const Names&) = default;

 private:
  std::string text_;
  std::vector<size_t> ends_;
};

}  // namespace pando::model

#endif  // PANDO_MODEL_NAMES_H_
