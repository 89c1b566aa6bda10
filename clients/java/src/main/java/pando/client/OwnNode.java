package pando.client;

import com.google.protobuf.ByteString;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import pando.v1.Compare;
import pando.v1.CompareSubject;
import pando.v1.CreateRequest;
import pando.v1.GetRequest;
import pando.v1.NodeKind;
import pando.v1.Stat;
import pando.v1.TransactResponse;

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
  private long creator; // the session that made that node; 0 if a later create was not answered
  private List<String> createdAs = List.of(); // the identities with which it made that node
  private byte[] data;
  private boolean stale; // the node may not have the data

  OwnNode(Lineage lineage, String path, byte[] data) {
    this.lineage = lineage;
    this.path = path;
    this.data = data;
  }

  /** Returns the create_revision of the last node that it has made, or 0. */
  long created() {
    return created;
  }

  /** Keeps the data for the next {@link #restore}. */
  void setLater(byte[] newData) {
    data = newData;
    stale = true;
  }

  CompletableFuture<Void> set(Core core, byte[] newData) {
    return new Transaction(core.tree())
        .when(hasRevision(created))
        .set(path, newData)
        .send()
        .thenRun(() -> {
          data = newData;
          stale = false;
        });
  }

  /** Makes sure that the node exists in this session, with the data. */
  CompletableFuture<Void> restore(Core core) {
    return find(core)
        .thenCompose(own -> {
          if (own.isEmpty() || own.get().getEphemeralOwner() != core.id()) {
            return create(core, own.map(old -> hasRevision(old.getCreateRevision())))
                .exceptionallyCompose(thrown -> restoreHidden(core, PandoException.of(thrown)));
          }
          created = own.get().getCreateRevision();
          return setIfStale(core);
        });
  }

  /** Creates the node without a read, whose answer would wait for a stalled watch. */
  CompletableFuture<Void> restoreMissing(Core core) {
    return create(core, Optional.empty());
  }

  /**
   * Deletes the node, even if the session may not read it. It succeeds if there is nothing more to
   * do, which is also so if the node's session is lost and no new one is let in.
   */
  CompletableFuture<Void> remove() {
    if (wasNeverMade()) {
      return CompletableFuture.completedFuture(null);
    }
    return lineage.session().thenCompose(this::removeIn);
  }

  private CompletableFuture<Void> removeIn(Core core) {
    return find(core)
        .thenCompose(own -> delete(core, own))
        .handle((done, thrown) -> {
          if (thrown == null) {
            created = 0;
            unsure.clear();
            return null;
          }
          PandoException error = PandoException.of(thrown);
          if (error.showsNoOwnNode() || (core.end() != null && !Lineage.isTemporary(error))) {
            return null;
          }
          throw error;
        });
  }

  private CompletableFuture<Void> setIfStale(Core core) {
    return stale ? set(core, data) : CompletableFuture.completedFuture(null);
  }

  private CompletableFuture<Void> delete(Core core, Optional<Stat> own) {
    Compare isOwn =
        own.map(stat -> hasRevision(stat.getCreateRevision())).orElseGet(() -> isOwnHidden(core));
    return new Transaction(core.tree()).when(isOwn).delete(path).send().thenRun(() -> {});
  }

  /**
   * Continues after a create has failed. If a node was in the way, that may be the registration's
   * own node, which the session may not read. Such a node is replaced if its ACL may name an
   * earlier password, or if its revision is unknown.
   */
  private CompletableFuture<Void> restoreHidden(Core core, PandoException failure) {
    boolean mayBeOwn = created != 0 || unsure.contains(core.id());
    if (!(failure instanceof PandoException.NodeExists && mayBeOwn)) {
      return CompletableFuture.failedFuture(failure);
    }
    if (creator != core.id() || !createdAs.equals(core.identities())) {
      return takenIfDenied(create(core, Optional.of(isOwnHidden(core))), failure);
    }
    CompletableFuture<TransactResponse> compared =
        new Transaction(core.tree()).when(hasRevision(created)).send();
    return takenIfDenied(compared, failure)
        .thenCompose(response ->
            response.getComparedTrue() ? setIfStale(core) : create(core, Optional.empty()));
  }

  /** A session may compare its own node, so a denial means that the node is another client's. */
  private static <T> CompletableFuture<T> takenIfDenied(
      CompletableFuture<T> compared, PandoException taken) {
    return compared.exceptionally(thrown -> {
      PandoException error = PandoException.of(thrown);
      throw error instanceof PandoException.PermissionDenied ? taken : error;
    });
  }

  /** Creates the node. If the compare is true, it deletes the node that is there first. */
  private CompletableFuture<Void> create(Core core, Optional<Compare> isOld) {
    List<String> identities = core.identities();
    CreateRequest create =
        CreateRequest.newBuilder()
            .setPath(path)
            .setData(ByteString.copyFrom(data))
            .setKind(NodeKind.NODE_KIND_EPHEMERAL)
            .setCreateParents(true)
            .build();
    // In one transaction, so that nobody sees the path without a node.
    Transaction transaction =
        isOld.isEmpty()
            ? new Transaction(core.tree())
            : new Transaction(core.tree())
                .when(isOld.get())
                .delete(path)
                .create(create)
                .otherwise();
    return transaction
        .create(create)
        .send()
        .whenComplete((response, thrown) -> {
          if (thrown != null && PandoException.of(thrown).maybeApplied()) {
            unsure.add(core.id());
            creator = 0;
          }
        })
        .thenAccept(response -> {
          var result = response.getResults(response.getResultsCount() - 1).getCreate();
          created = result.getStat().getCreateRevision();
          creator = core.id();
          createdAs = identities;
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
        .handle((response, thrown) -> {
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

  /** Returns a compare that is true if an unreadable node is the registration's own. */
  private Compare isOwnHidden(Core core) {
    if (!unsure.contains(core.id())) {
      return hasRevision(created);
    }
    // The revision of a create that was not answered is unknown.
    return hasRevision(0).toBuilder()
        .setSubject(CompareSubject.COMPARE_SUBJECT_EPHEMERAL_OWNER)
        .setNumber(core.id())
        .build();
  }

  private Compare hasRevision(long createRevision) {
    return Transaction.createRevision(path, createRevision);
  }
}
