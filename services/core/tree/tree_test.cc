#include "tree/tree.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/rng.h"
#include "gtest/gtest.h"
#include "model/path.h"

namespace pando::tree {
namespace {

std::string Value(std::string_view data, uint64_t owner = 0) {
  codec::NodeRecord node;
  if (owner != 0) node.kind = model::NodeKind::kEphemeral;
  node.owner = model::SessionId(owner);
  node.create_revision = node.modify_revision = model::Revision(1);
  node.data = data;
  return codec::EncodeNode(node);
}

TEST(Tree, FindsOnlyExistingNodes) {
  Tree tree;
  EXPECT_EQ(tree.Find("/"), nullptr);
  tree.PutNode("/", Value(""));
  tree.PutNode("/a", Value("1"));
  tree.PutNode("/a/b", Value("22"));
  EXPECT_EQ(tree.Find("/a/b")->record().data, "22");
  EXPECT_EQ(tree.Find("/a/b")->name(), "b");
  EXPECT_EQ(tree.Find("/a/c"), nullptr);
  EXPECT_EQ(tree.Find("/a/b/c"), nullptr);
  EXPECT_EQ(tree.Find("/b"), nullptr);
  for (const char* no_path : {"", "a", "a/b", "//", "/a/", "/a/b/", "/a//b", "//a", "/a/."}) {
    EXPECT_EQ(tree.Find(no_path), nullptr) << no_path;
  }
  EXPECT_EQ(tree.UsageOf("/"), (model::Usage{3, 3}));
}

TEST(Tree, FindsParents) {
  Tree tree;
  for (const char* path : {"/", "/a", "/a/b"}) tree.PutNode(path, Value(path));
  EXPECT_EQ(tree.ParentOf("/a/b").record().data, "/a");
  EXPECT_EQ(tree.ParentOf("/a").record().data, "/");
  EXPECT_EQ(tree.ParentOf("/").record().data, "/");
}

TEST(Tree, OverwritesOnlyIfNoSizeChanges) {
  Tree tree;
  const Node& node = *tree.PutNode("/", Value("ab"));
  EXPECT_FALSE(tree.TryOverwrite(node, Value("ab", /*owner=*/1), 2));
  ASSERT_EQ(Value("a", /*owner=*/1).size(), node.value().size());
  EXPECT_FALSE(tree.TryOverwrite(node, Value("a", /*owner=*/1), 1));
  EXPECT_EQ(node.value(), Value("ab"));
  EXPECT_TRUE(tree.TryOverwrite(node, Value("cd"), 2));
  EXPECT_EQ(node.value(), Value("cd"));
}

TEST(Tree, LookupDoesNotDependOnThePreviousOne) {
  const std::set<std::string> present = {"/", "/a", "/a/b", "/a/b/c", "/a/bc", "/ab", "/b", "/b/b"};
  std::set<std::string> all = {"", "//", "/a/", "/a//b", "/a/c", "/a/b/c/d", "/axb", "/b/b/c"};
  all.insert(present.begin(), present.end());
  Tree tree;
  for (const std::string& path : present) tree.PutNode(path, Value(path));
  for (const std::string& previous : all) {
    for (const std::string& path : all) {
      tree.Find(previous);
      const Node* node = tree.Find(path);
      EXPECT_EQ(node ? node->record().data : "none", present.contains(path) ? path : "none")
          << path << " after " << previous;
    }
  }
}

TEST(Tree, ErasingLeavesTogetherEqualsErasingThemOneByOne) {
  for (uint64_t seed = 0; seed < 20; ++seed) {
    SCOPED_TRACE(testing::Message() << "seed " << seed);
    base::Rng rng(seed);
    const std::vector<std::string> parents = {"/", "/1200p", "/1200p/1100q", "/1200p/1100q/r",
                                              "/s"};
    Tree together;
    Tree singly;
    std::vector<std::string> all;
    std::vector<std::string> erased;
    for (const std::string& parent : parents) {
      for (int i = 1'000; i < 1'400; ++i) all.push_back(model::JoinPath(parent, std::to_string(i)));
    }
    std::sort(all.begin(), all.end());
    for (Tree* tree : {&together, &singly}) {
      for (const std::string& path : parents) tree->PutNode(path, Value(""));
    }
    for (const std::string& path : all) {
      const bool erase = seed == 0 || rng.Below(20) < seed;
      if (erase) erased.push_back(path);
      const std::string value = Value(path, /*owner=*/erase ? 2 : rng.Below(2));
      for (Tree* tree : {&together, &singly}) tree->PutNode(path, value);
    }
    std::map<std::string, int64_t> uncounted;
    for (const std::string& path : erased) {
      singly.EraseNode(path);
      ++uncounted[std::string(model::ParentPath(path))];
    }
    std::vector<std::string> paths = erased;
    std::vector<std::string> visited;
    together.EraseLeaves(
        paths,
        [&](const Tree::Leaf& leaf) {
          EXPECT_EQ(leaf.record.data, leaf.path);
          visited.push_back(std::move(leaf.path));
        },
        [&](std::string_view parent, int64_t count) { uncounted[std::string(parent)] -= count; });
    EXPECT_EQ(visited, erased);
    for (const std::string& path : all) {
      EXPECT_EQ(together.Find(path) != nullptr, singly.Find(path) != nullptr) << path;
    }
    for (const std::string& parent : parents) {
      EXPECT_EQ(uncounted[parent], 0) << parent;
      EXPECT_EQ(together.UsageOf(parent), singly.UsageOf(parent)) << parent;
    }
    EXPECT_EQ(together.heap_bytes(), singly.heap_bytes());
    EXPECT_EQ(together.Find("/")->directory()->children().name_bytes(),
              singly.Find("/")->directory()->children().name_bytes());
  }
}

TEST(Tree, ReplacingANodeKeepsItsChildren) {
  Tree tree;
  tree.PutNode("/", Value(""));
  tree.PutNode("/a", Value("1"));
  tree.PutNode("/a/b", Value("2"));
  tree.PutDirectory("/a", {model::Revision(7), 1, 0});
  tree.PutNode("/a", Value("much longer than before"));
  EXPECT_EQ(tree.Find("/a/b")->record().data, "2");
  EXPECT_EQ(tree.Find("/a")->stat().children_count, 1);
  EXPECT_EQ(tree.Find("/a")->stat().children_revision, model::Revision(7));
  tree.PutNode("/", Value("root"));
  EXPECT_EQ(tree.Find("/a/b")->record().data, "2");
}

TEST(Tree, LeafHasNoDirectory) {
  Tree tree;
  tree.PutNode("/", Value(""));
  tree.PutNode("/a", Value(""));
  EXPECT_EQ(tree.Find("/a")->directory(), nullptr);
  tree.PutNode("/a/b", Value(""));
  EXPECT_NE(tree.Find("/a")->directory(), nullptr);
  tree.EraseNode("/a/b");
  EXPECT_EQ(tree.Find("/a")->directory(), nullptr);
}

TEST(Tree, ChildrenAreSortedByName) {
  Tree tree;
  tree.PutNode("/", Value(""));
  for (const std::string name : {"c", "a", "b", "ab", "\xc3\xa4", "B"}) {
    tree.PutNode("/" + name, Value(""));
  }
  std::vector<std::string> names;
  for (const ChildRef& child : tree.Find("/")->directory()->children()) {
    names.emplace_back(child.node->name());
  }
  EXPECT_EQ(names, (std::vector<std::string>{"B", "a", "ab", "b", "c", "\xc3\xa4"}));
}

// Names with long and short shared prefixes, in any order, compared with a std::set.
TEST(Tree, FindsChildrenWithSharedPrefixes) {
  constexpr uint64_t kSeed = 43;
  base::Rng rng(kSeed);
  const std::vector<std::string> heads = {"", "a", "lock-000000000", "lock-000000001", "\xff\xff"};
  const auto random_name = [&] {
    std::string name = heads[rng.Below(heads.size())];
    for (uint64_t left = rng.Between(1, 10); left > 0; --left) {
      name += static_cast<char>(rng.Chance(100) ? 0x80 + rng.Below(0x80) : '0' + rng.Below(3));
    }
    return name;
  };
  for (int round = 0; round < 50; ++round) {
    Tree tree;
    std::set<std::string> model;
    tree.PutNode("/", Value(""));
    for (int step = 0; step < 300; ++step) {
      const std::string name = random_name();
      if (!model.contains(name)) {
        tree.PutNode("/" + name, Value(""));
        model.insert(name);
      } else if (model.size() > 1) {
        tree.EraseNode("/" + name);
        model.erase(name);
      }
      const Children& children = tree.Find("/")->directory()->children();
      const std::string sought = random_name();
      const auto name_at = [&](Children::const_iterator place) {
        return place == children.end() ? std::string() : std::string(place->node->name());
      };
      const auto expected_at = [&](std::set<std::string>::const_iterator place) {
        return place == model.end() ? std::string() : *place;
      };
      ASSERT_EQ(name_at(children.find(sought)), expected_at(model.find(sought)));
      ASSERT_EQ(name_at(children.lower_bound(sought)), expected_at(model.lower_bound(sought)));
      ASSERT_EQ(name_at(children.upper_bound(sought)), expected_at(model.upper_bound(sought)));
    }
    std::vector<std::string> names;
    for (const ChildRef& child : tree.Find("/")->directory()->children()) {
      names.emplace_back(child.node->name());
    }
    ASSERT_EQ(names, std::vector<std::string>(model.begin(), model.end()));
  }
}

// Compares the tree with a std::map from path to data.
TEST(Tree, AgreesWithAMapOfPaths) {
  constexpr uint64_t kSeed = 41;
  base::Rng rng(kSeed);
  Tree tree;
  std::map<std::string, std::string> model;
  tree.PutNode("/", Value(""));
  model["/"] = "";
  for (int step = 0; step < 20'000; ++step) {
    auto at = model.begin();
    std::advance(at, rng.Below(model.size()));
    std::string path = at->first;
    if (rng.Chance(500)) path = model::JoinPath(path, std::string(1, 'a' + char(rng.Below(4))));
    const auto below = model.upper_bound(path + "/");
    const bool has_children =
        below != model.end() && below->first.rfind(path == "/" ? "/" : path + "/", 0) == 0;
    if (rng.Chance(450) && path != "/" && model.count(path) && !has_children) {
      tree.EraseNode(path);
      model.erase(path);
    } else if (path.size() < 20) {
      const std::string data(rng.Below(30), 'x');
      tree.PutNode(path, Value(data));
      model[path] = data;
    }
    ASSERT_EQ(tree.UsageOf("/").nodes, static_cast<int64_t>(model.size()))
        << "seed " << kSeed << " step " << step;
  }
  for (const auto& [path, data] : model) {
    ASSERT_NE(tree.Find(path), nullptr) << path;
    EXPECT_EQ(tree.Find(path)->record().data, data);
    model::Usage usage;
    for (const auto& [other, bytes] : model) {
      if (model::IsWithin(other, path)) usage += {1, static_cast<int64_t>(bytes.size())};
    }
    EXPECT_EQ(tree.UsageOf(path), usage) << path;
  }
}

TEST(Tree, UsageCoversOnlyTheSubtree) {
  Tree tree;
  EXPECT_EQ(tree.UsageOf("/"), model::Usage());
  for (const char* path : {"/", "/a", "/a/b", "/a/b/c", "/ab"}) tree.PutNode(path, Value("12"));
  EXPECT_EQ(tree.UsageOf("/a"), (model::Usage{3, 6}));
  EXPECT_EQ(tree.UsageOf("/a/b/c"), (model::Usage{1, 2}));
  EXPECT_EQ(tree.UsageOf("/none"), model::Usage());
  tree.PutNode("/a/b/c", Value("12345"));
  EXPECT_EQ(tree.UsageOf("/a"), (model::Usage{3, 9}));
  tree.PutNode("/a/b", Value("1"));
  EXPECT_EQ(tree.UsageOf("/a"), (model::Usage{3, 8}))
      << "only the data of the node itself has changed";
  tree.EraseNode("/a/b/c");
  EXPECT_EQ(tree.UsageOf("/a"), (model::Usage{2, 3}));
  EXPECT_EQ(tree.UsageOf("/"), (model::Usage{4, 7}));
}

}  // namespace
}  // namespace pando::tree
