#include "store/history_queue.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <memory>
#include <string>
#include <utility>

namespace pando::store {
namespace {

// Writes its letter to a transcript for each step, and '!' if it is aborted.
class LetterReader final : public io::HistoryReader {
 public:
  LetterReader(char letter, uint64_t space, uint64_t through, int steps, std::string* transcript)
      : letter_(letter), space_(space), through_(through), steps_(steps), transcript_(transcript) {}
  model::Error Begin(model::Revision, std::shared_ptr<const model::Namespaces>,
                     const model::LastAcls&) override {
    return {};
  }
  model::Revision through() const override { return through_; }
  model::NamespaceId space() const override { return space_; }
  model::Error Redact(const PresentAcl&, model::LastAcls*) override { return {}; }
  bool Step(io::ChangeSource*) override {
    transcript_->push_back(letter_);
    return --steps_ == 0;
  }
  void Abort(model::Error error) override {
    EXPECT_EQ(error.reason, model::Reason::kOverloaded);
    transcript_->append({letter_, '!'});
  }

 private:
  const char letter_;
  const model::NamespaceId space_;
  const model::Revision through_;
  int steps_;
  std::string* const transcript_;
};

class HistoryQueueTest : public ::testing::Test {
 protected:
  void Add(char letter, uint64_t space, int steps = 1, uint64_t through = 1) {
    queue_.Add(std::make_shared<LetterReader>(letter, space, through, steps, &transcript_), now_);
  }
  std::string Drain(uint64_t logged = 1) {
    while (queue_.Step(nullptr, model::Revision(logged), now_)) {
    }
    return std::exchange(transcript_, "");
  }

  HistoryQueue queue_;
  base::Instant now_;
  std::string transcript_;
};

TEST_F(HistoryQueueTest, NamespacesTakeTurns) {
  Add('a', 1, 3);
  Add('b', 1, 2);
  Add('x', 2, 2);
  EXPECT_EQ(Drain(), "axaxabb");
}

TEST_F(HistoryQueueTest, ReaderWaitsForItsRevisionButNotForever) {
  Add('a', 1, 1, /*through=*/2);
  Add('b', 1, 1, /*through=*/3);
  Add('c', 1);
  EXPECT_EQ(Drain(1), "c");
  EXPECT_EQ(Drain(2), "a");
  now_ = now_ + kHistoryWaitMax;
  EXPECT_EQ(Drain(2), "b!");
}

TEST_F(HistoryQueueTest, FullShareRefusesOnlyItsOwnReaders) {
  for (size_t i = 0; i < kHistoryReadsPerShareMax; ++i) Add('a', 1);
  Add('b', 1);
  for (size_t space = 2; space <= kHistoryReadSharesMax; ++space) Add('c', space);
  Add('d', 0);
  EXPECT_EQ(std::exchange(transcript_, ""), "b!d!");
  queue_.AbortAll();
  EXPECT_EQ(Drain().size(), 2 * (kHistoryReadsPerShareMax + kHistoryReadSharesMax - 1));
}

}  // namespace
}  // namespace pando::store
