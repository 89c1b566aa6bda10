#include "cli/console/proto_json.h"

#include <google/protobuf/descriptor.h>

#include <cstdint>
#include <limits>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/status.h"
#include "base/text.h"
#include "cli/output/acl_text.h"
#include "pando/v1/common.pb.h"

namespace pando::cli::console {
namespace {

using google::protobuf::EnumValueDescriptor;
using google::protobuf::Message;
using Field = google::protobuf::FieldDescriptor;
// Json keeps the order of keys, and so takes quadratic time for an object that has many.
using InputJson = nlohmann::json;

constexpr std::string_view kBase64Suffix = "_base64";
// A parsed value takes a hundred times the memory of the "[" that starts it.
constexpr size_t kValuesMax = 600'000;

// At least the number of values in `text`, less one.
size_t CountValues(std::string_view text) {
  size_t count = 0;
  bool in_string = false;
  for (size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '\\') {
      ++i;
    } else if (text[i] == '"') {
      in_string = !in_string;
    } else if (!in_string && (text[i] == '[' || text[i] == '{' || text[i] == ',')) {
      ++count;
    }
  }
  return count;
}

Json MessageJson(const Message& message) {
  if (message.GetDescriptor() != v1::AclEntry::descriptor()) return ToJson(message);
  AclEntries entries;
  entries.Add()->CopyFrom(message);
  return AclText(ToModel(entries));
}

// `index`: of a repeated field, else -1. Bytes become base64.
Json ValueJson(const Message& message, const Field* field, int index) {
  const google::protobuf::Reflection& get = *message.GetReflection();
  const bool one = index < 0;
  switch (field->cpp_type()) {
    case Field::CPPTYPE_INT32:
      return one ? get.GetInt32(message, field) : get.GetRepeatedInt32(message, field, index);
    case Field::CPPTYPE_INT64:
      return one ? get.GetInt64(message, field) : get.GetRepeatedInt64(message, field, index);
    case Field::CPPTYPE_UINT32:
      return one ? get.GetUInt32(message, field) : get.GetRepeatedUInt32(message, field, index);
    case Field::CPPTYPE_UINT64:
      return ClusterIdText(one ? get.GetUInt64(message, field)
                               : get.GetRepeatedUInt64(message, field, index));
    case Field::CPPTYPE_DOUBLE:
      return one ? get.GetDouble(message, field) : get.GetRepeatedDouble(message, field, index);
    case Field::CPPTYPE_FLOAT:
      return one ? get.GetFloat(message, field) : get.GetRepeatedFloat(message, field, index);
    case Field::CPPTYPE_BOOL:
      return one ? get.GetBool(message, field) : get.GetRepeatedBool(message, field, index);
    case Field::CPPTYPE_ENUM:
      return EnumText(*field->enum_type(), one ? get.GetEnumValue(message, field)
                                               : get.GetRepeatedEnumValue(message, field, index));
    case Field::CPPTYPE_STRING: {
      const std::string text =
          one ? get.GetString(message, field) : get.GetRepeatedString(message, field, index);
      return field->type() == Field::TYPE_BYTES ? absl::Base64Escape(text) : text;
    }
    case Field::CPPTYPE_MESSAGE:
      break;
  }
  return MessageJson(one ? get.GetMessage(message, field)
                         : get.GetRepeatedMessage(message, field, index));
}

void PutBytes(const std::string& name, const std::string& bytes, Json* object) {
  if (name.ends_with("page_token")) {
    (*object)[name] = absl::WebSafeBase64Escape(bytes);
  } else if (IsText(bytes)) {
    (*object)[name] = bytes;
  } else {
    (*object)[absl::StrCat(name, base::View(kBase64Suffix))] = absl::Base64Escape(bytes);
  }
}

absl::Status Expected(std::string_view what) {
  return absl::InvalidArgumentError(absl::StrCat("expected ", base::View(what)));
}

absl::Status ReadObject(const InputJson& json, Message* message);

absl::Status ReadMessage(const InputJson& json, Message* message) {
  if (message->GetDescriptor() != v1::AclEntry::descriptor()) return ReadObject(json, message);
  if (!json.is_string()) return Expected("a string such as \"world:anyone:r\"");
  const absl::StatusOr<model::AclEntry> entry = ParseAclEntry(json.get<std::string>());
  if (!entry.ok()) return entry.status();
  AclEntries entries;
  ToProto({*entry}, &entries);
  message->CopyFrom(entries[0]);
  return absl::OkStatus();
}

absl::Status ReadEnum(const InputJson& json, const Field* field, Message* message) {
  const std::string given = json.is_string() ? absl::AsciiStrToUpper(json.get<std::string>()) : "";
  std::vector<std::string> names;
  for (int i = 1; i < field->enum_type()->value_count(); ++i) {
    const EnumValueDescriptor* const value = field->enum_type()->value(i);
    if (given == names.emplace_back(EnumText(*field->enum_type(), value->number())) ||
        given == value->name()) {
      message->GetReflection()->SetEnum(message, field, value);
      return absl::OkStatus();
    }
  }
  return Expected(absl::StrCat("one of ", absl::StrJoin(names, ", ")));
}

// Requests have no repeated fields but messages, and no other types than these.
absl::Status ReadValue(const InputJson& json, const Field* field, bool base64, Message* message) {
  const google::protobuf::Reflection& set = *message->GetReflection();
  if (field->is_repeated()) {
    if (!json.is_array() || field->message_type() == nullptr) return Expected("an array");
    for (size_t i = 0; i < json.size(); ++i) {
      const absl::Status read = ReadMessage(json[i], set.AddMessage(message, field));
      if (!read.ok()) return base::Annotate(read, absl::StrCat("element ", i));
    }
    return absl::OkStatus();
  }
  switch (field->cpp_type()) {
    case Field::CPPTYPE_MESSAGE:
      return ReadMessage(json, set.MutableMessage(message, field));
    case Field::CPPTYPE_ENUM:
      return ReadEnum(json, field, message);
    case Field::CPPTYPE_BOOL:
      if (!json.is_boolean()) return Expected("true or false");
      set.SetBool(message, field, json.get<bool>());
      return absl::OkStatus();
    case Field::CPPTYPE_INT64:
      if (!json.is_number_unsigned() ||
          json.get<uint64_t>() > uint64_t{std::numeric_limits<int64_t>::max()}) {
        return Expected("a whole number from 0 to 2^63 - 1");
      }
      set.SetInt64(message, field, json.get<int64_t>());
      return absl::OkStatus();
    case Field::CPPTYPE_STRING: {
      if (!json.is_string()) return Expected("a string");
      std::string bytes = json.get<std::string>();
      if (base64 && !absl::Base64Unescape(json.get<std::string>(), &bytes)) {
        return Expected("base64");
      }
      set.SetString(message, field, std::move(bytes));
      return absl::OkStatus();
    }
    default:
      return absl::InvalidArgumentError("cannot be set over HTTP");
  }
}

absl::Status UnknownField(const std::string& key, const google::protobuf::Descriptor& type) {
  std::vector<std::string> names;
  for (int i = 0; i < type.field_count(); ++i) {
    if (type.field(i)->name() != "header") names.emplace_back(type.field(i)->name());
  }
  return absl::InvalidArgumentError(absl::StrCat("there is no field ", base::Quoted(key),
                                                 "; there are: ", absl::StrJoin(names, ", ")));
}

absl::Status ReadObject(const InputJson& json, Message* message) {
  if (!json.is_object()) return Expected("an object");
  const google::protobuf::Reflection& has = *message->GetReflection();
  for (auto item = json.begin(); item != json.end(); ++item) {
    const std::string& key = item.key();
    const bool base64 = key.ends_with(kBase64Suffix);
    const std::string name = key.substr(0, key.size() - (base64 ? kBase64Suffix.size() : 0));
    const Field* const field = message->GetDescriptor()->FindFieldByName(name);
    if (field == nullptr || name == "header" || (base64 && field->type() != Field::TYPE_BYTES)) {
      return UnknownField(key, *message->GetDescriptor());
    }
    if (item->is_null()) continue;
    // An optional field is a oneof of its own, so this also finds "data" beside "data_base64".
    if (field->containing_oneof() != nullptr && has.HasOneof(*message, field->containing_oneof())) {
      return absl::InvalidArgumentError(
          absl::StrCat(has.GetOneofFieldDescriptor(*message, field->containing_oneof())->name(),
                       " and ", key, " exclude each other"));
    }
    PANDO_RETURN_IF_ERROR(base::Annotate(ReadValue(*item, field, base64, message), key));
  }
  return absl::OkStatus();
}

}  // namespace

Json ToJson(const Message& message) {
  const google::protobuf::Reflection& get = *message.GetReflection();
  Json object = Json::object();
  for (int i = 0; i < message.GetDescriptor()->field_count(); ++i) {
    const Field* const field = message.GetDescriptor()->field(i);
    if (field->is_repeated()) {
      Json& array = object[field->name()] = Json::array();
      for (int k = 0; k < get.FieldSize(message, field); ++k) {
        array.push_back(ValueJson(message, field, k));
      }
    } else if (field->has_presence() && !get.HasField(message, field)) {
      continue;
    } else if (field->message_type() == v1::ResponseHeader::descriptor()) {
      object["revision"] = ToJson(get.GetMessage(message, field))["revision"];
    } else if (field->type() == Field::TYPE_BYTES) {
      PutBytes(std::string(field->name()), get.GetString(message, field), &object);
    } else {
      object[field->name()] = ValueJson(message, field, -1);
    }
  }
  return object;
}

absl::Status FromJson(std::string_view text, Message* message) {
  if (CountValues(text) > kValuesMax) {
    return absl::InvalidArgumentError(
        absl::StrCat("the body may have at most ", kValuesMax, " JSON values"));
  }
  InputJson json;
  try {
    json = InputJson::parse(text);
  } catch (const InputJson::exception& error) {
    // The library's text starts with its own code in brackets, and may quote much of the input.
    const std::string_view what = error.what();
    return absl::InvalidArgumentError(
        absl::StrCat("the body is not JSON: ", base::Quoted(what.substr(what.find(' ') + 1))));
  }
  return ReadObject(json, message);
}

}  // namespace pando::cli::console
