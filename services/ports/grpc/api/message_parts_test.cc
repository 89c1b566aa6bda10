#include "api/message_parts.h"

#include <google/protobuf/message.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <string>

#include "api/server.h"
#include "base/rng.h"
#include "io/memory_account.h"
#include "model/limits.h"
#include "pando/v1/tree.pb.h"

namespace pando::api {
namespace {

using google::protobuf::Descriptor;
using google::protobuf::FieldDescriptor;

std::string EncodedVarint(size_t value) {
  std::string out;
  for (; value >= 0x80; value >>= 7) out += static_cast<char>(value | 0x80);
  return out + static_cast<char>(value);
}

std::string EncodedBytesField(int number, const std::string& bytes) {
  return EncodedVarint(static_cast<size_t>(number) << 3 | 2) + EncodedVarint(bytes.size()) + bytes;
}

std::string RepeatedText(const std::string& text, size_t count) {
  std::string out;
  while (count-- > 0) out += text;
  return out;
}

// Returns a message in which one random field, at a random depth, occurs `count` times. Fields have
// any wire type, so many of them are unknown to protobuf.
std::string WithRepeatedField(const Descriptor& type, size_t count, base::Rng* rng) {
  const FieldDescriptor& field =
      *type.field(static_cast<int>(rng->Below(static_cast<uint64_t>(type.field_count()))));
  const Descriptor* const inner = field.message_type();
  const int number = field.number();
  switch (rng->Below(inner != nullptr ? 6 : 3)) {
    case 0:
      return RepeatedText(EncodedVarint(static_cast<size_t>(number) << 3) + '\1', count);
    case 1:
      return RepeatedText(EncodedBytesField(number, ""), count);
    case 2:
      return inner != nullptr ? "" : EncodedBytesField(number, std::string(8 * count, '\1'));
    case 3:
      return EncodedBytesField(number, WithRepeatedField(*inner, count, rng));
    default:
      return RepeatedText(EncodedBytesField(number, WithRepeatedField(*inner, 1, rng)), count);
  }
}

TEST(MessageParts, AreAtLeastWhatProtobufAllocatesForAnyRequest) {
  constexpr size_t kUnrepeatedBytesMax = 1'000;
  MessageParts parts;
  base::Rng rng(1);
  for (std::string name : MethodNames()) {
    std::ranges::replace(name, '/', '.');
    const Descriptor* const type = google::protobuf::DescriptorPool::generated_pool()
                                       ->FindMethodByName("pando.v1." + name)
                                       ->input_type();
    for (int i = 0; i < 20 * type->field_count(); ++i) {
      const std::string encoded = WithRepeatedField(*type, 300, &rng);
      size_t bytes = 0;
      ASSERT_TRUE(parts.Measure(type, encoded, &bytes).ok()) << name << " " << i;
      const std::unique_ptr<google::protobuf::Message> message(
          google::protobuf::MessageFactory::generated_factory()->GetPrototype(type)->New());
      ASSERT_TRUE(message->ParseFromString(encoded)) << name << " " << i;
      ASSERT_LE(message->SpaceUsedLong(), bytes + 2 * encoded.size() + kUnrepeatedBytesMax)
          << name << " " << i;
    }
  }
}

TEST(MessageParts, AdmitTheLargestTransactionAndRefuseWhatIsBeyondTheLimitOfAType) {
  MessageParts parts;
  size_t bytes = 0;
  const auto reason_for = [&](const Descriptor* type, const std::string& part, size_t count) {
    return parts.Measure(type, RepeatedText(part, count), &bytes).reason;
  };
  v1::TransactRequest transaction;
  transaction.add_then_operations()->mutable_delete_()->set_path("/a");
  EXPECT_EQ(reason_for(transaction.GetDescriptor(), transaction.SerializeAsString(),
                       model::kTransactOperationsMax),
            model::Reason::kOk);
  const std::string unknown = EncodedBytesField(15, "");
  for (const auto& [type, bytes_max] :
       {std::pair(v1::TransactRequest::descriptor(), io::kPartsBytesMax),
        std::pair(v1::WalkRequest::descriptor(), io::kSmallPartsBytesMax)}) {
    ASSERT_EQ(reason_for(type, unknown, 1), model::Reason::kOk);
    const size_t count_max = bytes_max / bytes;
    EXPECT_EQ(reason_for(type, unknown, count_max), model::Reason::kOk);
    EXPECT_EQ(reason_for(type, unknown, count_max + 1), model::Reason::kTooLarge);
  }
}

// Protobuf would allocate the parts before the damage, or those inside a group.
TEST(MessageParts, RefuseTruncatedMessagesAndGroups) {
  MessageParts parts;
  size_t bytes = 0;
  const std::string whole = EncodedBytesField(3, EncodedBytesField(5, "\x0a\x02/a"));
  ASSERT_TRUE(parts.Measure(v1::TransactRequest::descriptor(), whole, &bytes).ok());
  for (size_t size = 1; size < whole.size(); ++size) {
    EXPECT_EQ(
        parts.Measure(v1::TransactRequest::descriptor(), whole.substr(0, size), &bytes).reason,
        model::Reason::kInvalidArgument);
  }
  EXPECT_EQ(parts.Measure(v1::TransactRequest::descriptor(), "\x7b\x7c", &bytes).reason,
            model::Reason::kInvalidArgument);
}

}  // namespace
}  // namespace pando::api
