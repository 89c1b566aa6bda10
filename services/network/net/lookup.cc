#include "net/lookup.h"

#include <atomic>
#include <list>
#include <memory>
#include <system_error>
#include <thread>
#include <utility>

#include "base/mutex.h"

namespace pando::net {
namespace {

// The callers that wait for a lookup, as a part of their io_context. When that ends, they are
// destroyed like its other handlers, and a result that comes later is dropped.
class LookupCallers : public asio::io_context::service {
 public:
  static inline asio::io_context::id id;
  explicit LookupCallers(asio::io_context& context) : service(context) {}

  // Returns a function that any thread may call once, even after the end of the context.
  OnLookedUp Add(OnLookedUp done) {
    Shared& shared = *shared_;
    const base::MutexLock lock(&shared.mutex);
    shared.callers.push_front({asio::make_work_guard(get_io_context()), std::move(done)});
    return [kept = shared_, caller = shared.callers.begin()](const asio::error_code& error,
                                                             Endpoints endpoints) {
      Shared& state = *kept;
      const base::MutexLock held(&state.mutex);
      if (state.ended) return;
      asio::post(caller->work.get_executor(),
                 [call = std::exchange(caller->done, nullptr), error,
                  found = std::move(endpoints)] { call(error, found); });
      state.callers.erase(caller);
    };
  }

 private:
  struct Caller {
    asio::executor_work_guard<asio::io_context::executor_type> work;
    OnLookedUp done;
  };
  struct Shared {
    base::Mutex mutex;
    std::list<Caller> callers PANDO_GUARDED_BY(mutex);
    bool ended PANDO_GUARDED_BY(mutex) = false;
  };

  void shutdown() override {
    std::list<Caller> destroyed_without_lock;
    Shared& shared = *shared_;
    const base::MutexLock lock(&shared.mutex);
    shared.ended = true;
    destroyed_without_lock.swap(shared.callers);
  }

  const std::shared_ptr<Shared> shared_ = std::make_shared<Shared>();
};

}  // namespace

void LookUp(asio::io_context& context, const base::HostPort& name, OnLookedUp done) {
  static std::atomic<size_t> under_way = 0;
  const OnLookedUp deliver = asio::use_service<LookupCallers>(context).Add(std::move(done));
  const auto give_up = [&] {
    --under_way;
    deliver(asio::error::try_again, {});
  };
  if (++under_way > kLookupsMax) return give_up();
  try {
    std::thread([name, deliver] {
      asio::io_context own;
      asio::error_code error;
      Endpoints endpoints;
      for (const auto& entry : asio::ip::tcp::resolver(own).resolve(name.host, name.port, error)) {
        endpoints.push_back(entry.endpoint());
      }
      --under_way;
      deliver(error, std::move(endpoints));
    }).detach();
  } catch (const std::system_error&) {  // the process may start no more threads
    give_up();
  }
}

}  // namespace pando::net
