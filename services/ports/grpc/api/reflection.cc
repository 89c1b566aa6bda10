// Serves grpc.reflection.v1.ServerReflection, and the same service under its older name v1alpha.
// They describe the API's protos and the standard ones (api/standard_protos.h).
#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/dynamic_message.h>

#include <algorithm>
#include <array>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "api/service.h"
#include "api/standard_protos.h"

namespace pando::api {
namespace {

namespace pb = google::protobuf;

// DynamicFields reads and sets, by their names, the fields of a message that has no generated code.
// It does not own the message.
class DynamicFields {
 public:
  explicit DynamicFields(pb::Message* message) : message_(message) {}

  pb::Message* message() const { return message_; }
  DynamicFields Mutable(const char* name) const {
    return DynamicFields(access()->MutableMessage(message_, Field(name)));
  }
  DynamicFields Add(const char* name) const {
    return DynamicFields(access()->AddMessage(message_, Field(name)));
  }
  void Add(const char* name, std::string value) const {
    access()->AddString(message_, Field(name), std::move(value));
  }
  void Set(const char* name, std::string value) const {
    access()->SetString(message_, Field(name), std::move(value));
  }
  void Set(const char* name, int32_t value) const {
    access()->SetInt32(message_, Field(name), value);
  }
  bool Has(const char* name) const { return access()->HasField(*message_, Field(name)); }
  std::string Get(const char* name) const { return access()->GetString(*message_, Field(name)); }

 private:
  const pb::Reflection* access() const { return message_->GetReflection(); }
  const pb::FieldDescriptor* Field(const char* name) const {
    return message_->GetDescriptor()->FindFieldByName(name);
  }

  pb::Message* message_;
};

// Catalog answers the requests of all reflection streams from the descriptors of the protos. The
// routes of the service share it, and only the loop's thread uses it.
class Catalog {
 public:
  explicit Catalog(const ServerState* server) : server_(server) {}

  std::unique_ptr<pb::Message> NewResponse() {
    const pb::Descriptor* type =
        standard_->FindMessageTypeByName("grpc.reflection.v1.ServerReflectionResponse");
    return std::unique_ptr<pb::Message>(factory_.GetPrototype(type)->New());
  }

  void Answer(DynamicFields request, DynamicFields response) const {
    response.Set("valid_host", request.Get("host"));
    if (request.Has("list_services")) {
      const DynamicFields list = response.Mutable("list_services_response");
      for (const std::string& name : server_->Services()) list.Add("service").Set("name", name);
      return;
    }
    for (const pb::DescriptorPool* pool : Pools()) {
      if (Find(*pool, request, response)) return;
    }
    const DynamicFields error = response.Mutable("error_response");
    error.Set("error_code", grpc::StatusCode::NOT_FOUND);
    error.Set("error_message", "this server has no such file, symbol or extension");
  }

 private:
  std::array<const pb::DescriptorPool*, 2> Pools() const {
    return {standard_.get(), pb::DescriptorPool::generated_pool()};
  }

  // Answers the request from `pool`, or returns false if the pool lacks the file or symbol. None of
  // the files has extensions, so a list of extension numbers is always empty.
  static bool Find(const pb::DescriptorPool& pool, DynamicFields request, DynamicFields response) {
    if (const std::string type = request.Get("all_extension_numbers_of_type"); !type.empty()) {
      if (pool.FindMessageTypeByName(type) == nullptr) return false;
      response.Mutable("all_extension_numbers_response").Set("base_type_name", type);
      return true;
    }
    const pb::FileDescriptor* file =
        request.Has("file_by_filename")
            ? pool.FindFileByName(request.Get("file_by_filename"))
            : pool.FindFileContainingSymbol(request.Get("file_containing_symbol"));
    if (file == nullptr) return false;
    AddWithImports(file, response.Mutable("file_descriptor_response"));
    return true;
  }

  static void AddWithImports(const pb::FileDescriptor* first, DynamicFields out) {
    std::vector<const pb::FileDescriptor*> files = {first};
    for (size_t next = 0; next < files.size(); ++next) {
      pb::FileDescriptorProto proto;
      files[next]->CopyTo(&proto);
      out.Add("file_descriptor_proto", proto.SerializeAsString());
      for (int i = 0; i < files[next]->dependency_count(); ++i) {
        const pb::FileDescriptor* imported = files[next]->dependency(i);
        if (std::count(files.begin(), files.end(), imported) == 0) files.push_back(imported);
      }
    }
  }

  const ServerState* const server_;
  const std::unique_ptr<pb::DescriptorPool> standard_ = BuildStandardProtos();
  pb::DynamicMessageFactory factory_;
};

// ReflectionCall is one reflection stream. It reads a request, writes the response, and only then
// reads the next request.
class ReflectionCall : public Call {
 public:
  ReflectionCall(CallContext* context, Catalog* catalog)
      : Call(context, Lifetime::kUntilShutdown), catalog_(catalog) {}

 private:
  bool WantsRequest() override { return !writing(); }
  model::Error OnRequest(Buffer bytes) override {
    const std::unique_ptr<pb::Message> message = catalog_->NewResponse();
    const DynamicFields response(message.get());
    const DynamicFields request = response.Mutable("original_request");
    PANDO_RETURN_IF_INVALID(Parse(std::move(bytes), request.message()));
    catalog_->Answer(request, response);
    // The response repeats the request, which can be large.
    PANDO_RETURN_IF_INVALID(CheckRoomForResponse(message->ByteSizeLong()));
    SetResponse(Encode(message.get()));
    return {};
  }

  Catalog* const catalog_;
};

}  // namespace

void AddReflectionService(ServerState* server) {
  const auto start = [catalog = std::make_shared<Catalog>(server)](CallContext* context, Buffer) {
    std::make_shared<ReflectionCall>(context, catalog.get())->Start([] { return model::Error(); });
  };
  for (const std::string version : {"v1", "v1alpha"}) {
    server->routes()->emplace(
        "/grpc.reflection." + version + ".ServerReflection/ServerReflectionInfo",
        Route{Route::Kind::kBothStreams, start});
  }
}

}  // namespace pando::api
