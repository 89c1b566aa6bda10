//! The unanswered operations of a session, in the order of their request ids.
//!
//! ```text
//! add ──► waiting ──take──► unanswered ──answer──► its caller
//!            ▲                  │
//!            └──────rewind──────┘
//! ```
//! `rewind` follows when the Pipeline has ended. On the next one, the operations are sent again in
//! the same order, before any new ones. A caller abandons an operation by dropping its receiver. If
//! the operation has not been sent, it never will be.

use std::collections::VecDeque;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};

use prost::Message;
use tokio::sync::{Notify, oneshot};
use tonic::Code;

use crate::v1::{self, Consistency, pipeline_operation, pipeline_result};
use crate::{Error, Reason, Result};

/// Operations in flight. The servers keep 1,024 responses per session for retries.
const UNANSWERED_MAX: usize = 1000;
/// Limit of a message with more than one operation.
const BATCH_BYTES_MAX: usize = 1 << 20;
/// Limit of an operation. No server accepts a message above 34 MiB; the difference is for the
/// message's header. A server with a lower limit refuses the operation, and keeps the Pipeline.
const OPERATION_BYTES_MAX: usize = (34 << 20) - 1024;
/// Messages in flight. While there are this many, operations wait and are batched.
const MESSAGES_MAX: usize = 4;

pub(crate) type Answer = (pipeline_result::Result, v1::ResponseHeader);

struct Operation {
    message: v1::PipelineOperation,
    bytes: usize,
    is_write: bool,
    consistency: Consistency,
    sent: Arc<AtomicBool>,
    caller: oneshot::Sender<Result<Answer>>,
}

impl Operation {
    fn fail(self, error: Error) {
        let may_be_applied = self.is_write && self.sent.load(Ordering::Relaxed);
        // Fails if the caller has abandoned the operation.
        let _ = self.caller.send(Err(error.of_unanswered(may_be_applied)));
    }
}

/// An operation that changes nothing, and whose result does not wait for the events of the watches.
/// It has the request id 0, and is sent ahead of the others, on one Pipeline only.
struct Probe {
    operation: pipeline_operation::Operation,
    caller: oneshot::Sender<pipeline_result::Result>,
}

/// The caller's side of an operation.
pub(crate) struct Asked {
    pub answer: oneshot::Receiver<Result<Answer>>,
    is_write: bool,
    sent: Arc<AtomicBool>,
}

impl Asked {
    /// Abandons the operation. Returns its answer if that has arrived, or else a TIMEOUT.
    pub fn give_up(mut self) -> Result<Answer> {
        self.answer.close();
        self.answer.try_recv().unwrap_or_else(|_| {
            let may_be_applied = self.is_write && self.sent.load(Ordering::Relaxed);
            Err(Error::timeout(None).of_unanswered(may_be_applied))
        })
    }
}

/// The operations of one message. All have the same consistency, because a message has only one.
pub(crate) struct Batch {
    pub operations: Vec<v1::PipelineOperation>,
    pub consistency: Consistency,
    pub first_outstanding: i64,
}

/// Returns the encoded size of a request, or an error if no server would accept the request.
/// Sending such a request would break the connection, and then each one on which it is retried.
pub(crate) fn measure(request: &impl Message, bytes_max: usize) -> Result<usize> {
    let bytes = request.encoded_len();
    if bytes <= bytes_max {
        return Ok(bytes);
    }
    let message = format!("a request of {bytes} bytes is over the limit of {bytes_max}");
    Err(Error::new(Reason::TooLarge, Code::InvalidArgument, message))
}

#[derive(Default)]
struct Queues {
    waiting: VecDeque<Operation>,
    unanswered: VecDeque<Operation>,
    /// The last request id of each message that is not completely answered.
    message_ends: VecDeque<i64>,
    unsent_probes: VecDeque<Probe>,
    /// The callers of the probes that have been sent, in order.
    probers: VecDeque<oneshot::Sender<pipeline_result::Result>>,
    /// The results that have not arrived, also of operations whose callers have given up.
    owed_count: usize,
    last_request_id: i64,
    end: Option<Error>,
}

#[derive(Default)]
pub(crate) struct Backlog {
    /// Notified when `take` may return something.
    pub wake: Notify,
    /// Notified when `take` has returned something.
    taken: Notify,
    queues: Mutex<Queues>,
}

impl Backlog {
    pub fn add(
        &self,
        operation: pipeline_operation::Operation,
        is_write: bool,
        consistency: Consistency,
    ) -> Result<Asked> {
        let (caller, answer) = oneshot::channel();
        let sent = Arc::new(AtomicBool::new(false));
        let message = v1::PipelineOperation { request_id: 0, operation: Some(operation) };
        let bytes = measure(&message, OPERATION_BYTES_MAX)?;
        let mut added =
            Operation { message, bytes, is_write, consistency, sent: sent.clone(), caller };
        let mut queues = self.queues.lock().unwrap();
        if let Some(end) = &queues.end {
            return Err(end.clone());
        }
        queues.last_request_id += 1;
        added.message.request_id = queues.last_request_id;
        queues.waiting.push_back(added);
        self.wake.notify_one();
        Ok(Asked { answer, is_write, sent })
    }

    /// Sends a [`Probe`]. The receiver fails if the Pipeline ends before the result has arrived.
    pub fn probe(
        &self,
        operation: pipeline_operation::Operation,
    ) -> oneshot::Receiver<pipeline_result::Result> {
        let (caller, result) = oneshot::channel();
        self.queues.lock().unwrap().unsent_probes.push_back(Probe { operation, caller });
        self.wake.notify_one();
        result
    }

    /// Returns the next message, or None if nothing waits or too much is in flight.
    pub fn take(&self) -> Option<Batch> {
        let mut guard = self.queues.lock().unwrap();
        let queues = &mut *guard;
        if let Some(Probe { operation, caller }) = queues.unsent_probes.pop_front() {
            queues.probers.push_back(caller);
            queues.owed_count += 1;
            self.taken.notify_one();
            let operations =
                vec![v1::PipelineOperation { request_id: 0, operation: Some(operation) }];
            return Some(Batch {
                operations,
                consistency: Consistency::Unspecified,
                first_outstanding: 0,
            });
        }
        if queues.message_ends.len() >= MESSAGES_MAX {
            return None;
        }
        let mut operations: Vec<v1::PipelineOperation> = Vec::new();
        let (mut bytes, mut consistency) = (0, Consistency::Unspecified);
        while queues.unanswered.len() < UNANSWERED_MAX {
            let Some(next) = queues.waiting.front() else { break };
            if !next.caller.is_closed() {
                bytes += next.bytes;
                let fits = bytes <= BATCH_BYTES_MAX && next.consistency == consistency;
                if !operations.is_empty() && !fits {
                    break;
                }
                consistency = next.consistency;
            }
            let taken = queues.waiting.pop_front().expect("it was at the front");
            if !taken.caller.is_closed() {
                taken.sent.store(true, Ordering::Relaxed);
                operations.push(taken.message.clone());
                queues.unanswered.push_back(taken);
            }
        }
        queues.message_ends.push_back(operations.last()?.request_id);
        let first_outstanding = queues.unanswered.front()?.message.request_id;
        queues.owed_count += operations.len();
        self.taken.notify_one();
        Some(Batch { operations, consistency, first_outstanding })
    }

    /// Returns once the server owes an answer, even if the operation's caller has given up.
    pub async fn awaits_answer(&self) {
        while self.queues.lock().unwrap().owed_count == 0 {
            self.taken.notified().await;
        }
    }

    /// Notes that a message has arrived. The results of probes are removed from it, and passed to
    /// their callers.
    pub fn arrived(&self, response: &mut v1::PipelineResponse) {
        let mut queues = self.queues.lock().unwrap();
        queues.owed_count = queues.owed_count.saturating_sub(response.results.len());
        for probed in response.results.extract_if(.., |result| result.request_id == 0) {
            if let Some((caller, result)) = queues.probers.pop_front().zip(probed.result) {
                let _ = caller.send(result); // It fails if the caller has given up.
            }
        }
        // This makes room for more messages, even if the results still wait for events.
        let last_id = response.results.last().map_or(0, |result| result.request_id);
        queues.message_ends.retain(|end| *end > last_id);
        if !queues.waiting.is_empty() {
            self.wake.notify_one();
        }
    }

    /// Passes the results of a message to their callers. Operations with a temporary error are sent
    /// again after the next `rewind`, and the last such error is returned. The caller must then end
    /// the link without another `take`: a message without those operations would tell the servers
    /// that they are not needed any more.
    pub fn answer(&self, response: v1::PipelineResponse) -> Result<()> {
        use Reason::{Behind, NoLeader, Overloaded, Timeout};
        let mut queues = self.queues.lock().unwrap();
        let mut again = Ok(());
        for result in response.results {
            let id = result.request_id;
            let asked = queues.unanswered.pop_front_if(|asked| asked.message.request_id == id);
            let Some(asked) = asked else {
                return Err(Error::no_server(format!("answer {id} is out of order")));
            };
            let mut header = response.header.unwrap_or_default();
            header.revision = result.revision;
            let answer = match result.result {
                Some(pipeline_result::Result::Error(error)) => Err(Error::from(error)),
                Some(pipeline_result::Result::Transact(response)) if response.data_omitted => {
                    Err(Error::response_lost())
                }
                Some(result) => Ok((result, header)),
                None => Err(Error::no_server("the server sent an empty result")),
            };
            match answer {
                Err(error) if matches!(error.reason, NoLeader | Behind | Overloaded | Timeout) => {
                    queues.waiting.push_back(asked);
                    again = Err(error);
                }
                // The caller is told by `finish`, so that its next call finds the session lost.
                Err(error) if error.reason == Reason::SessionExpired => {
                    queues.waiting.push_back(asked);
                    return Err(error);
                }
                answer => drop(asked.caller.send(answer)),
            }
        }
        self.wake.notify_one();
        again
    }

    /// Prepares for a new Pipeline, on which all operations are sent again.
    pub fn rewind(&self) {
        let mut guard = self.queues.lock().unwrap();
        let queues = &mut *guard;
        queues.waiting.append(&mut queues.unanswered);
        queues.waiting.retain(|operation| !operation.caller.is_closed());
        queues.waiting.make_contiguous().sort_by_key(|operation| operation.message.request_id);
        queues.message_ends.clear();
        queues.unsent_probes.clear();
        queues.probers.clear();
        queues.owed_count = 0;
        self.wake.notify_one();
    }

    /// Fails all operations, and all later ones.
    pub fn finish(&self, end: &Error) {
        let mut guard = self.queues.lock().unwrap();
        let queues = &mut *guard;
        queues.end = Some(end.clone());
        for operation in queues.unanswered.drain(..).chain(queues.waiting.drain(..)) {
            operation.fail(end.clone());
        }
    }
}
