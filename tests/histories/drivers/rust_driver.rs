//! Drives the Rust package with the commands of ../README.md.

use std::any::Any;
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use pando::v1::{ElectionLeader, WatchRequest, transact_result};
use pando::{Leadership, Lock, Options, Session, TreeCache};

/// The sessions, locks and caches, by the id of the command that made them.
static OBJECTS: Mutex<BTreeMap<String, Arc<dyn Any + Send + Sync>>> = Mutex::new(BTreeMap::new());

enum Held {
    Lock(Lock),
    Leadership(Leadership),
}

impl Held {
    fn lock(&self) -> &Lock {
        match self {
            Self::Lock(lock) => lock,
            Self::Leadership(leadership) => leadership,
        }
    }
}

fn keep(id: &str, object: impl Any + Send + Sync) {
    OBJECTS.lock().unwrap().insert(id.to_owned(), Arc::new(object));
}

fn object<T: Any + Send + Sync>(id: &str) -> Arc<T> {
    OBJECTS.lock().unwrap()[id].clone().downcast().unwrap()
}

fn text(data: &[u8]) -> String {
    String::from_utf8_lossy(data).into_owned()
}

fn token_of(leader: Option<ElectionLeader>) -> String {
    leader.map(|one| one.fencing_token.to_string()).unwrap_or_default()
}

async fn run([call, command, target, path, argument]: [&str; 5]) -> pando::Result<String> {
    let session = || object::<Session>(target);
    let wait = argument.parse().ok().map(Duration::from_millis);
    match command {
        "connect" => keep(call, Session::connect(Options::new(target.split(','))).await?),
        "put" => _ = session().node(path).put(call).await?,
        "get" => return Ok(text(&session().node(path).get().await?.0)),
        "take" => {
            let response = session().transaction().get(path).delete(path).commit().await?;
            if let Some(transact_result::Result::Get(node)) = &response.results[0].result {
                return Ok(text(node.data()));
            }
        }
        "list" => return Ok(session().node(path).children().await?.join(" ")),
        "leader" => return Ok(token_of(session().leader(path).await?)),
        "lock" | "campaign" => {
            let held = match (command, wait) {
                ("lock", None) => Held::Lock(session().lock(path).data(call).await?),
                ("lock", Some(wait)) => {
                    Held::Lock(session().lock(path).data(call).timeout(wait).await?)
                }
                (_, None) => Held::Leadership(session().campaign(path, call).await?),
                (_, Some(wait)) => {
                    Held::Leadership(session().campaign(path, call).timeout(wait).await?)
                }
            };
            let token = held.lock().fencing_token();
            keep(call, held);
            return Ok(token.to_string());
        }
        "guarded" => {
            let guard = object::<Held>(argument).lock().guard();
            session().transaction().when(guard).set(path, call).commit().await?;
        }
        "held" => return Ok(object::<Held>(target).lock().is_held().to_string()),
        "release" => object::<Held>(target).lock().release().await?,
        "cache" => keep(call, session().cache(path).await?),
        "snapshot" => {
            let cache = object::<TreeCache>(target);
            let (stale, snapshot) = (cache.is_stale(), cache.snapshot());
            let mut words = format!("{stale} {}", snapshot.revision());
            for node in snapshot.nodes() {
                let data = text(node.data.as_deref().unwrap_or_default());
                words += &format!(" {}={data}", node.path);
            }
            return Ok(words);
        }
        "watch" => {
            let request = WatchRequest {
                targets: vec![pando::watch_subtree(path)],
                start_revision: argument.parse().unwrap(),
                ..Default::default()
            };
            let mut watch = session().watch(request).await?;
            while let Some(event) = watch.next().await.transpose()? {
                println!("{call} event {} {}={}", event.revision, event.path, text(event.data()));
            }
        }
        "observe" => {
            let mut observer = session().observe(path);
            while let Some(leader) = observer.next().await.transpose()? {
                println!("{call} event {}", token_of(leader));
            }
        }
        _ => panic!("there is no command {command}"),
    }
    Ok(String::new())
}

async fn answer(line: String) {
    let mut given = line.split(' ');
    let words: [&str; 5] = std::array::from_fn(|_| given.next().unwrap_or_default());
    match run(words).await {
        Ok(results) => println!("{} ok {results}", words[0]),
        Err(error) => {
            let (reason, message) = (error.reason.name(), error.message.replace('\n', " "));
            println!("{} error {reason} {} {message}", words[0], error.maybe_applied());
        }
    }
}

fn main() -> std::io::Result<()> {
    let runtime = tokio::runtime::Runtime::new()?;
    for line in std::io::stdin().lines() {
        runtime.spawn(answer(line?));
    }
    Ok(())
}
