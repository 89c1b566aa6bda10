// HistoryCall: the base of the unary calls that a history::PathReader answers.
//
//   loop ── ReadHistory ──► core: Begin ──► scan thread: steps ── Pump ──► loop: Respond
#ifndef PANDO_API_HISTORY_CALL_H_
#define PANDO_API_HISTORY_CALL_H_

#include <cstddef>
#include <functional>
#include <memory>
#include <vector>

#include "api/core_call.h"
#include "base/mutex.h"
#include "history/path_reader.h"
#include "io/client.h"

namespace pando::api {

class HistoryCall : public SingleResponseCall {
 public:
  // Ends the call if the core has refused the reader.
  void OnReply(io::Completion& completion) override;
  void Pump() final;
  void OnCancel() final;
  void OnDone() final PANDO_EXCLUDES(mutex_);

 protected:
  explicit HistoryCall(const Call& call) : SingleResponseCall(call) {}

  // Fills in the response from the reader's result, and returns its size.
  virtual size_t Respond() = 0;

  // The `done` of the reader.
  std::function<void()> WhenRead();
  void StartReader(std::shared_ptr<history::PathReader> reader);

  Caller caller_;

 private:
  std::shared_ptr<history::PathReader> reader_;

  base::Mutex mutex_;
  // The loop may be gone afterwards, and the scan thread still there.
  bool done_ PANDO_GUARDED_BY(mutex_) = false;
};

}  // namespace pando::api

#endif  // PANDO_API_HISTORY_CALL_H_
