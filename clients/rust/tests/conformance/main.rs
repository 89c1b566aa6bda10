//! One program, so that all tests share one ensemble.

mod access;
mod answers;
mod calls;
mod credentials;
mod idle;
mod load;
mod locks;
mod objects;
mod outages;
mod profiles;
mod programs;
mod proxy;
mod quickstart;
mod readme;
mod recovery;
mod refusals;
mod scenarios;
mod sharing;
mod steered_proxy;
mod throughput;
mod tls;
mod world;
