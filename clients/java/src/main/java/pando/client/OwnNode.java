package pando.client;

import com.google.protobuf.ByteString;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import pando.v1.Compare;
import pando.v1.CompareSubject;
import pando.v1.CreateRequest;
import pando.v1.GetRequest;
import pando.v1.NodeKind;
import pando.v1.Stat;

/**
 * The node of a {@link Registration}, and the steps that change it. They touch only a node that an
 * earlier step has made, or that a lost session of its lineage has left. Used by the session's
 * thread only, one step at a time.
 */
final class OwnNode {
  final String path;

  private final Lineage lineage;
  private final Set<Long> unsure = new HashSet<>(); // sessions in which a create may be applied
  private long created; // create_revision of the last node that it made; 0: none, or removed
  private byte[] data;
  private boolean stale; // the node may not have the data

  OwnNode(Lineage lineage, String path, byte[] data) {
    this.lineage = lineage;
    this.path = path;
    this.data = data;
  }

  boolean isNewerThan(Stat other) {
    return created > other.getCreateRevision();
  }

  /** Keeps the data for the next {@link #restore}. */
  void setLater(byte[] newData) {
    data = newData;
    stale = true;
  }

  CompletableFuture<Void> set(Core core, byte[] newData) {
    return ifStill(core, created)
        .set(path, newData)
        .commitAsync()
        .thenRun(
            () -> {
              data = newData;
              stale = false;
            });
  }

  /** Makes sure that the node exists in this session, with the data. */
  CompletableFuture<Void> restore(Core core) {
    return find(core)
        .thenCompose(
            own -> {
              if (own.isEmpty() || own.get().getEphemeralOwner() != core.id()) {
                return create(core, own);
              }
              created = own.get().getCreateRevision();
              return stale ? set(core, data) : CompletableFuture.completedFuture(null);
            });
  }

  /** Deletes the node, even if the session may not read it. */
  CompletableFuture<Void> remove() {
    if (wasNeverMade()) {
      return CompletableFuture.completedFuture(null);
    }
    return lineage
        .session()
        .thenCompose(core -> find(core).thenCompose(own -> delete(core, own)))
        .handle(
            (done, thrown) -> {
              // A session may always delete its own node. After a denial, the node is gone, or it
              // is that of a lost session and ends with that.
              if (thrown != null && !PandoException.of(thrown).isDenial()) {
                throw PandoException.of(thrown);
              }
              created = 0;
              unsure.clear();
              return null;
            });
  }

  private CompletableFuture<Void> delete(Core core, Optional<Stat> own) {
    Compare isOwn =
        Transaction.createRevision(path, own.map(Stat::getCreateRevision).orElse(created));
    if (own.isEmpty() && unsure.contains(core.id())) {
      // The revision of a create that was not answered is unknown.
      isOwn =
          isOwn.toBuilder()
              .setSubject(CompareSubject.COMPARE_SUBJECT_EPHEMERAL_OWNER)
              .setNumber(core.id())
              .build();
    }
    return new Transaction(core.tree()).when(isOwn).delete(path).commitAsync().thenRun(() -> {});
  }

  private CompletableFuture<Void> create(Core core, Optional<Stat> old) {
    CreateRequest create =
        CreateRequest.newBuilder()
            .setPath(path)
            .setData(ByteString.copyFrom(data))
            .setKind(NodeKind.NODE_KIND_EPHEMERAL)
            .setCreateParents(true)
            .build();
    // In one transaction, so that nobody sees the path without a node.
    Transaction transaction =
        old.isEmpty()
            ? new Transaction(core.tree())
            : ifStill(core, old.get().getCreateRevision()).delete(path).create(create).otherwise();
    return transaction
        .create(create)
        .commitAsync()
        .whenComplete(
            (response, thrown) -> {
              if (thrown != null && PandoException.of(thrown).maybeApplied()) {
                unsure.add(core.id());
              }
            })
        .thenAccept(
            response -> {
              var result = response.getResults(response.getResultsCount() - 1).getCreate();
              created = result.getStat().getCreateRevision();
              stale = false;
            });
  }

  /** Returns the Stat of the node, if an earlier step has made it or a lost session has left it. */
  private CompletableFuture<Optional<Stat>> find(Core core) {
    if (wasNeverMade() && lineage.lost().isEmpty()) {
      return CompletableFuture.completedFuture(Optional.empty());
    }
    return core.tree()
        .get(GetRequest.newBuilder().setPath(path).setWithoutData(true).build())
        .handle(
            (response, thrown) -> {
              if (thrown instanceof PandoException.NoNode
                  || thrown instanceof PandoException.PermissionDenied) {
                return Optional.empty();
              }
              if (thrown != null) {
                throw PandoException.of(thrown);
              }
              return Optional.of(response.getStat()).filter(this::isOwn);
            });
  }

  private boolean isOwn(Stat stat) {
    return stat.getCreateRevision() == created
        || unsure.contains(stat.getEphemeralOwner())
        || lineage.lost().contains(stat.getEphemeralOwner());
  }

  private boolean wasNeverMade() {
    return created == 0 && unsure.isEmpty();
  }

  private Transaction ifStill(Core core, long createRevision) {
    return new Transaction(core.tree()).when(Transaction.createRevision(path, createRevision));
  }
}
