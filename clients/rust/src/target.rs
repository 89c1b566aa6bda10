//! The targets of watches, and the events that they select.

use crate::v1::{EventKind, WatchEvent, WatchKind, WatchTarget};

fn target(path: impl Into<String>, kind: WatchKind) -> WatchTarget {
    WatchTarget { path: path.into(), kind: kind.into(), with_data: true, once: false }
}

/// Returns a target for all changes of one node.
pub fn watch_node(path: impl Into<String>) -> WatchTarget {
    target(path, WatchKind::Node)
}

/// Returns a target for the creation and deletion of a node's direct children.
pub fn watch_children(path: impl Into<String>) -> WatchTarget {
    target(path, WatchKind::Children)
}

/// Returns a target for all changes of a node and its descendants.
pub fn watch_subtree(path: impl Into<String>) -> WatchTarget {
    target(path, WatchKind::Subtree)
}

/// Reports whether a target selects an event. It has to agree with the server.
pub(crate) fn matches(target: &WatchTarget, event: &WatchEvent) -> bool {
    if target.kind() == WatchKind::Children {
        let parent = event.path.rsplit_once('/').map_or("", |(parent, _)| parent);
        let parent = if parent.is_empty() { "/" } else { parent };
        return matches!(event.kind(), EventKind::Created | EventKind::Deleted)
            && event.path != "/"
            && parent == target.path;
    }
    let root = target.path.trim_end_matches('/');
    let below = || event.path.strip_prefix(root).is_some_and(|rest| rest.starts_with('/'));
    event.path == target.path || target.kind() == WatchKind::Subtree && below()
}
