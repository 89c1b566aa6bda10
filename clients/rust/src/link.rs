//! The connection to the server that a session is attached to: a Pipeline, a KeepAlive and a
//! WatchMany stream. It ends when one of the first two fails, or the third cannot be opened again.
//! The session then tries the next server.

use std::collections::VecDeque;
use std::future::pending;
use std::time::Duration;

use tokio::sync::{mpsc, watch};
use tokio::time::{Instant, sleep};
use tokio::{join, select};
use tokio_stream::wrappers::ReceiverStream;
use tonic::Streaming;
use tonic::transport::Channel;

use crate::connection::{Connection, next, tree};
use crate::life::Life;
use crate::silence::{SilenceLimit, await_answer, fell_silent};
use crate::v1::session_service_client::SessionServiceClient;
use crate::v1::{self, SessionState};
use crate::watches::STALL_INTERVAL;
use crate::{Error, Reason, Result};

/// KeepAlives per session timeout. A server that does not answer one within a sixth of the timeout
/// is abandoned, which leaves half of the timeout to find another.
const BEATS_PER_TIMEOUT: u32 = 3;
const PATIENCE_PER_TIMEOUT: u32 = 6;
/// Pause between KeepAlives to a server that knows no leader, and how long it may know none before
/// it is abandoned.
const NO_LEADER_PAUSE: Duration = Duration::from_millis(200);
const NO_LEADER_MAX: Duration = Duration::from_secs(1);
const REOPEN_PAUSE: Duration = Duration::from_millis(20);
/// The pause before a WatchMany is opened again doubles up to [`STALL_INTERVAL`]. After this many
/// failures in a row, which take about four seconds, the session tries its next endpoint.
const WATCH_FAILURES_MAX: u32 = 12;
/// A WatchMany that is silent for this long, or for half of the session's timeout if that is longer,
/// is opened again.
const WATCH_SILENCE_BASE: Duration = Duration::from_secs(30);

pub(crate) struct Link<'a> {
    life: &'a Life,
    pub channel: Channel,
    connection: Connection,
    requests: mpsc::Sender<v1::PipelineRequest>,
    responses: Streaming<v1::PipelineResponse>,
}

impl<'a> Link<'a> {
    /// Opens the Pipeline, which moves the session to this server: from then on, nothing that the
    /// session has sent to other servers takes effect.
    pub async fn attach(life: &'a Life, channel: Channel) -> Result<Self> {
        let connection = Connection::new(channel.clone(), life.signer());
        let (requests, stream) = mpsc::channel(1);
        let first = v1::PipelineRequest { header: Some(life.header()), operations: Vec::new() };
        requests.try_send(first).expect("it has room for one");
        let mut responses =
            tree(&connection).pipeline(ReceiverStream::new(stream)).await?.into_inner();
        life.heard(next(&mut responses).await?.header);
        Ok(Self { life, channel, connection, requests, responses })
    }

    /// Runs the streams until the first of them fails, and returns its error.
    pub async fn serve(self) -> Error {
        let Self { life, connection, requests, mut responses, .. } = self;
        let renewals = watch::Sender::new(v1::ResponseHeader::default());
        let endless =
            async { join!(send(life, requests), catch_up(life), await_events(life, &renewals)) };
        select! {
            _ = endless => unreachable!("it never ends by itself"),
            Err(error) = receive(life, &mut responses) => error,
            Err(error) = keep_alive(life, &connection, &renewals) => error,
            Err(error) = run_watches(life, &connection) => error,
        }
    }
}

/// Whenever the watches are behind, notes when they have all events that the session knows of.
async fn catch_up(life: &Life) {
    loop {
        life.watches.fallen_behind().await;
        let revision = life.header().min_revision;
        life.watches.precede(&v1::ResponseHeader { revision, ..Default::default() }).await;
        life.watches.set_behind(false);
    }
}

/// Waits for the events that precede each heartbeat's answer, so that even an idle session notices
/// when the WatchMany does not deliver one.
async fn await_events(life: &Life, renewals: &watch::Sender<v1::ResponseHeader>) {
    let mut renewals = renewals.subscribe();
    while renewals.changed().await.is_ok() {
        let header = *renewals.borrow_and_update();
        life.watches.precede(&header).await;
    }
}

/// Sends the operations of the backlog. Those that arrive while too many messages are unanswered go
/// into one message.
async fn send(life: &Life, requests: mpsc::Sender<v1::PipelineRequest>) {
    loop {
        let Some(batch) = life.backlog.take() else {
            life.backlog.wake.notified().await;
            continue;
        };
        let mut header = life.header();
        header.first_outstanding_request_id = batch.first_outstanding;
        header.set_consistency(batch.consistency);
        let request = v1::PipelineRequest { header: Some(header), operations: batch.operations };
        if requests.send(request).await.is_err() {
            pending::<()>().await; // receive gets the error
        }
    }
}

/// Fails if the server owes answers, and is silent for half of the session's timeout.
async fn receive(
    life: &Life,
    responses: &mut Streaming<v1::PipelineResponse>,
) -> Result<std::convert::Infallible> {
    let base = life.timeout() / 2;
    // These wait for events. The stream is read meanwhile, because the results of probes do not.
    let mut held: VecDeque<v1::PipelineResponse> = VecDeque::new();
    loop {
        let limit = life.pipeline_silence.of(base);
        let silence = async {
            life.backlog.awaits_answer().await;
            await_answer(limit).await;
        };
        let first = held.front().and_then(|response| response.header).unwrap_or_default();
        select! {
            biased;
            () = life.watches.precede(&first), if !held.is_empty() => {
                life.heard(Some(first));
                life.backlog.answer(held.pop_front().expect("it is not empty"))?;
            }
            response = next(responses) => {
                let mut response = response?;
                life.pipeline_silence.reset();
                life.backlog.arrived(&mut response);
                if !response.results.is_empty() {
                    held.push_back(response);
                }
            }
            () = silence => {
                life.pipeline_silence.double();
                return Err(fell_silent(limit));
            }
        }
    }
}

/// Passes the header of each answer that renews the session to `renewals`.
async fn keep_alive(
    life: &Life,
    connection: &Connection,
    renewals: &watch::Sender<v1::ResponseHeader>,
) -> Result<std::convert::Infallible> {
    loop {
        let Err(error) = beat(life, connection, renewals).await;
        // Behind a proxy, this stream can reach another server than the Pipeline, which has not
        // heard of the session yet, or ends the stream when it hears of the attachment. If the
        // session has really moved, the Pipeline ends too.
        if !matches!(error.reason, Reason::Behind | Reason::SessionMoved) {
            return Err(error);
        }
        sleep(REOPEN_PAUSE).await;
    }
}

async fn beat(
    life: &Life,
    connection: &Connection,
    renewals: &watch::Sender<v1::ResponseHeader>,
) -> Result<std::convert::Infallible> {
    let session_timeout = life.timeout();
    let patience = session_timeout / PATIENCE_PER_TIMEOUT;
    let (beats, stream) = mpsc::channel(1);
    let mut client = SessionServiceClient::new(connection.clone());
    let mut answers: Option<Streaming<v1::KeepAliveResponse>> = None;
    let mut stream = Some(stream);
    let mut leader_lost: Option<Instant> = None;
    loop {
        let sent = Instant::now();
        let beat = v1::KeepAliveRequest { header: Some(life.header()) };
        let _ = beats.send(beat).await; // if it fails, the exchange returns the error
        let exchange = async {
            if let Some(stream) = stream.take() {
                // The server responds to the call only after the first KeepAlive.
                answers = Some(client.keep_alive(ReceiverStream::new(stream)).await?.into_inner());
            }
            next(answers.as_mut().expect("it is open")).await
        };
        let answer = select! {
            biased;
            answer = exchange => answer?,
            () = await_answer(patience) => return Err(Error::no_server("the server does not answer")),
        };
        life.heard(answer.header);
        let pause = match answer.state() {
            SessionState::Expired => return Err(Error::lost("the session is over")),
            SessionState::Ok => {
                let left = u64::try_from(answer.time_left_ms).unwrap_or(0);
                life.renew(sent + Duration::from_millis(left));
                renewals.send_replace(answer.header.unwrap_or_default());
                leader_lost = None;
                session_timeout / BEATS_PER_TIMEOUT
            }
            _ if leader_lost.get_or_insert(sent).elapsed() > NO_LEADER_MAX => {
                return Err(Error::no_server("the server knows no leader"));
            }
            _ => NO_LEADER_PAUSE,
        };
        sleep(pause).await;
    }
}

/// Runs the WatchMany stream, from when the session first has a watch.
async fn run_watches(life: &Life, connection: &Connection) -> Result<std::convert::Infallible> {
    let silence = SilenceLimit::default();
    let mut failures_count = 0;
    loop {
        let (requests, stream) = mpsc::channel(1);
        let first = life.watches.next_request().await;
        let first = v1::WatchManyRequest { header: Some(life.header()), ..first };
        requests.try_send(first).expect("it has room for one");
        let send = async {
            // Changes that arrive while the stream is busy share a message.
            while let Ok(room) = requests.reserve().await {
                room.send(life.watches.next_request().await);
            }
            pending().await // read_watches gets the error
        };
        let end = select! {
            never = send => never,
            end = read_watches(life, connection, stream, &silence, &mut failures_count) => end,
        };
        // Behind a proxy, this stream can fail while the session's server is well. The link then
        // stays, so that holders can check their places over its Pipeline.
        if let Err(error) = end.map_err(Error::of_own_call)
            && (error.is_final() || failures_count == WATCH_FAILURES_MAX)
        {
            return Err(error);
        }
        life.watches.disconnected();
        life.watches.set_behind(true);
        sleep(STALL_INTERVAL.min(REOPEN_PAUSE * (1 << failures_count))).await;
        failures_count = WATCH_FAILURES_MAX.min(failures_count + 1);
    }
}

/// Reads a WatchMany stream until it fails. Returns `Ok` if it has been silent for too long. Each
/// message resets `failures_count`.
async fn read_watches(
    life: &Life,
    connection: &Connection,
    requests: mpsc::Receiver<v1::WatchManyRequest>,
    silence: &SilenceLimit,
    failures_count: &mut u32,
) -> Result<()> {
    let base = WATCH_SILENCE_BASE.max(life.timeout() / 2);
    let mut client = tree(connection);
    let call = client.watch_many(ReceiverStream::new(requests));
    let Ok(opened) = silence.apply(base, call).await else { return Ok(()) };
    let mut stream = opened?.into_inner();
    let mut has_answered = false;
    while let Ok(response) = silence.apply(base, next(&mut stream)).await {
        let response = response?;
        *failures_count = 0;
        if std::mem::replace(&mut has_answered, true) {
            silence.reset();
        }
        life.heard(response.header);
        for error in response.ended.iter().filter_map(|ended| ended.error.clone()) {
            life.heard_error(&error.into());
        }
        life.watches.take(response);
    }
    Ok(())
}
