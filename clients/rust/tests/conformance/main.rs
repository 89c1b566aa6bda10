//! One program, so that all tests share one ensemble.

mod calls;
mod first_release;
mod idle;
mod quickstart;
mod scenarios;
mod throughput;
mod tls;
mod world;
