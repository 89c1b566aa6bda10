// The scheduling of the store's threads, whose work no client waits for.
#ifndef PANDO_STORE_BACKGROUND_H_
#define PANDO_STORE_BACKGROUND_H_

namespace pando::store {

// Names the calling thread, and lets others go first when they wake up. It keeps its share of the
// processors: with a lower priority, the store would fall behind under load.
void BecomeBackgroundThread(const char* name);

}  // namespace pando::store

#endif  // PANDO_STORE_BACKGROUND_H_
