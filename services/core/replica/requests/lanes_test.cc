#include "replica/requests/lanes.h"

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "gtest/gtest.h"

namespace pando::replica {
namespace {

constexpr size_t kUnreadBytesMax = 100;
constexpr model::LaneId kLane{7};

class NoSink : public io::ReplySink {
 public:
  void Deliver(std::vector<io::Completion>) override {}
};

using List = std::vector<uint64_t>;

class LanesTest : public testing::Test {
 protected:
  Responder Expect(uint64_t tag, uint64_t lane) {
    return lanes_.Expect(sink_, tag, model::LaneId(lane));
  }
  void Answer(const Responder& responder) { lanes_.Answer(responder, {}, model::Revision(0)); }
  void Answer(const Responder& responder, size_t bytes) {
    model::Reply reply;
    reply.result = model::OperationResult{.data = std::string(bytes, 'x')};
    lanes_.Answer(responder, std::move(reply), model::Revision(0));
  }
  // Returns the tags of all replies sent. Also adds those that report a full lane to full_.
  List SentTags() {
    List tags;
    for (const io::Egress::Batch& batch : lanes_.TakeBatches()) {
      for (const io::Completion& completion : batch.completions) {
        tags.push_back(completion.tag);
        if (completion.lane_full) full_.push_back(completion.tag);
      }
    }
    return tags;
  }
  List Released() {
    List tags;
    while (const auto held = lanes_.TakeReleased()) tags.push_back(held->responder.tag);
    return tags;
  }

  std::shared_ptr<io::ReplySink> sink_ = std::make_shared<NoSink>();
  List full_;
  Lanes lanes_{kUnreadBytesMax};
};

TEST_F(LanesTest, SendsUnaryRepliesInCompletionOrder) {
  const Responder a = Expect(1, 0), b = Expect(2, 0);
  EXPECT_TRUE(lanes_.MayRead(b));
  Answer(b);
  Answer(a);
  EXPECT_EQ(SentTags(), (List{2, 1}));
  EXPECT_EQ(lanes_.outstanding(), 0u);
}

TEST_F(LanesTest, SendsLaneRepliesInRequestOrder) {
  const Responder a = Expect(1, 7), b = Expect(2, 7), c = Expect(3, 7);
  Answer(c);
  Answer(b);
  EXPECT_EQ(SentTags(), List{});
  Answer(a);
  EXPECT_EQ(SentTags(), (List{1, 2, 3}));
}

TEST_F(LanesTest, LanesDoNotWaitForEachOther) {
  const Responder a = Expect(1, 7), b = Expect(2, 8);
  Answer(b);
  EXPECT_EQ(SentTags(), List{2});
  Answer(a);
  EXPECT_EQ(SentTags(), List{1});
}

TEST_F(LanesTest, ReadRunsWhenItReachesFront) {
  const Responder write = Expect(1, 7), read = Expect(2, 7), late = Expect(3, 7);
  EXPECT_FALSE(lanes_.MayRead(read));
  lanes_.RunAtFront(read, 99);
  Answer(late);
  EXPECT_TRUE(lanes_.TakeFronts().empty());
  Answer(write);
  EXPECT_EQ(lanes_.TakeFronts(), List{99});
  EXPECT_TRUE(lanes_.TakeFronts().empty());
  EXPECT_TRUE(lanes_.MayRead(read));
  Answer(read);
  EXPECT_EQ(SentTags(), (List{1, 2, 3}));
}

TEST_F(LanesTest, ClosedLaneSendsNoReplies) {
  const Responder a = Expect(1, 7);
  lanes_.Close(model::LaneId(7));
  EXPECT_EQ(lanes_.outstanding(model::LaneId(7)), 1u);
  Answer(a);
  EXPECT_EQ(SentTags(), List{});
  EXPECT_EQ(lanes_.outstanding(model::LaneId(7)), 0u);
}

TEST_F(LanesTest, WaitingReadHoldsBackLaterRequests) {
  const Responder a = Expect(1, 7), b = Expect(2, 7), c = Expect(3, 7), d = Expect(4, 7);
  EXPECT_FALSE(lanes_.HoldsBack(model::LaneId(7)));
  lanes_.HoldBack(a);
  EXPECT_TRUE(lanes_.HoldsBack(model::LaneId(7)));
  EXPECT_FALSE(lanes_.HoldsBack(model::LaneId(8)));
  lanes_.Hold({.responder = b});
  lanes_.HoldBack(c);
  lanes_.Hold({.responder = d});
  EXPECT_EQ(Released(), List{});
  Answer(a);
  EXPECT_EQ(Released(), List{2});
  Answer(c);  // it expired, although b is not answered
  EXPECT_EQ(Released(), List{4});
  EXPECT_FALSE(lanes_.HoldsBack(model::LaneId(7)));
}

TEST_F(LanesTest, RequestWaitsForAllReadsBeforeIt) {
  const Responder a = Expect(1, 7), b = Expect(2, 7), c = Expect(3, 7);
  lanes_.HoldBack(a);
  lanes_.HoldBack(b);
  lanes_.Hold({.responder = c});
  Answer(b);
  EXPECT_EQ(Released(), List{});
  Answer(a);
  EXPECT_EQ(Released(), List{3});
}

// --- Unread replies ---------------------------------------------------------------------------

TEST_F(LanesTest, ReadWaitsUntilLaneIsDrained) {
  const Responder a = Expect(1, 7), b = Expect(2, 7);
  Answer(a, kUnreadBytesMax);
  EXPECT_TRUE(lanes_.MayRead(b));
  Answer(b, 1);
  EXPECT_EQ(SentTags(), (List{1, 2}));
  EXPECT_EQ(full_, List{2});
  const Responder c = Expect(3, 7), d = Expect(4, 7), other = Expect(5, 8);
  EXPECT_TRUE(lanes_.MayRead(other));
  EXPECT_FALSE(lanes_.MayRead(c));
  lanes_.RunAtFront(c, 30);
  lanes_.RunAtFront(d, 40);
  EXPECT_EQ(lanes_.TakeFronts(), List{});
  lanes_.Drained(kLane);
  EXPECT_EQ(lanes_.TakeFronts(), List{30});
  Answer(c, kUnreadBytesMax + 1);
  EXPECT_EQ(lanes_.TakeFronts(), List{});
  lanes_.Drained(kLane);
  EXPECT_EQ(lanes_.TakeFronts(), List{40});
}

TEST_F(LanesTest, ReadThatArrivesJustAfterADrainWaitsForTheNextDrain) {
  Answer(Expect(1, 7), kUnreadBytesMax + 1);
  const Responder waiting = Expect(2, 7);
  lanes_.RunAtFront(waiting, 20);
  lanes_.Drained(kLane);
  lanes_.RunAtFront(Expect(3, 7), 30);
  EXPECT_EQ(lanes_.TakeFronts(), List{20});
  Answer(waiting, kUnreadBytesMax + 1);
  EXPECT_EQ(lanes_.TakeFronts(), List{});
  lanes_.Drained(kLane);
  EXPECT_EQ(lanes_.TakeFronts(), List{30});
}

TEST_F(LanesTest, FullLaneHoldsWritesUntilDrained) {
  Answer(Expect(1, 7), kUnreadBytesMax + 1);
  EXPECT_TRUE(lanes_.HoldsBack(kLane));
  lanes_.Hold({.responder = Expect(2, 7)});
  EXPECT_EQ(Released(), List{});
  lanes_.Drained(kLane);
  EXPECT_EQ(Released(), List{2});
  EXPECT_FALSE(lanes_.HoldsBack(kLane));
}

// The write behind the read is in flight: if the read ran later, it would see that write.
TEST_F(LanesTest, FullLaneRunsReadThatPrecedesWrite) {
  const Responder write = Expect(1, 7), read = Expect(2, 7), next = Expect(3, 7);
  lanes_.RunAtFront(read, 99);
  EXPECT_FALSE(lanes_.HoldsBack(kLane));
  Answer(write, kUnreadBytesMax + 1);
  EXPECT_EQ(lanes_.TakeFronts(), List{99});
  Answer(read, 1);
  Answer(next);
  EXPECT_EQ(SentTags(), (List{1, 2, 3}));
}

TEST_F(LanesTest, TooManyWaitingReadsHoldBackWrites) {
  const Responder write = Expect(1, 7);
  std::vector<Responder> reads;
  while (reads.size() < model::kLaneReadsAheadMax) {
    EXPECT_FALSE(lanes_.HoldsBack(kLane));
    reads.push_back(Expect(2, 7));
    lanes_.RunAtFront(reads.back(), 2);
  }
  EXPECT_TRUE(lanes_.HoldsBack(kLane));
  lanes_.Hold({.responder = Expect(3, 7)});
  Answer(write);
  for (const Responder& read : reads) {
    EXPECT_EQ(Released(), List{});
    Answer(read);
  }
  EXPECT_EQ(Released(), List{3});
}

TEST_F(LanesTest, ClosingFullLaneReleasesRequests) {
  Answer(Expect(1, 7), kUnreadBytesMax + 1);
  const Responder read = Expect(2, 7), write = Expect(3, 7);
  lanes_.RunAtFront(read, 99);
  lanes_.Hold({.responder = write});
  lanes_.Close(kLane);
  EXPECT_EQ(lanes_.TakeFronts(), List{99});
  Answer(read, kUnreadBytesMax + 1);
  EXPECT_EQ(Released(), List{3});
  Answer(write);
  EXPECT_EQ(lanes_.outstanding(kLane), 0u);
  EXPECT_EQ(SentTags(), List{1});
}

TEST_F(LanesTest, LiftLimitReleasesRequests) {
  Answer(Expect(1, 7), kUnreadBytesMax + 1);
  Answer(Expect(2, 8), kUnreadBytesMax + 1);
  lanes_.Hold({.responder = Expect(3, 8)});
  lanes_.Hold({.responder = Expect(4, 7)});
  lanes_.LiftLimit();
  EXPECT_EQ(Released(), (List{4, 3}));
  Answer(Expect(5, 7), kUnreadBytesMax + 1);
  EXPECT_FALSE(lanes_.HoldsBack(kLane));
}

}  // namespace
}  // namespace pando::replica
