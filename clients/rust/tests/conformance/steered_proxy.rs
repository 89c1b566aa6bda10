//! A real HAProxy that chooses a way for each call, as the test tells it to. The sessions'
//! interceptor names the way in a header.

use std::collections::HashMap;
use std::net::TcpListener;
use std::os::fd::OwnedFd;
use std::path::PathBuf;
use std::process::{Child, Command};
use std::sync::{Arc, Mutex};

use pando::tonic::{GrpcMethod, Request};
use pando::{Options, Session};

/// HAProxy gets its listening socket as its standard input, so no other process can take the port.
const CONFIG: &str = "global
  nbthread 1
  maxconn 100
defaults
  mode http
  timeout connect 5s
  timeout client 10m
  timeout server 10m
frontend clients
  bind fd@0 proto h2
  http-request return status 404 if { req.hdr(way) 404 }
  http-request return status 403 if { req.hdr(way) 403 }
  use_backend %[req.hdr(way)]
";

/// The way of an rpc, and how many calls of it have been made.
#[derive(Default)]
struct Route {
    way: Option<String>,
    calls_count: usize,
}

pub struct SteeredProxy {
    process: Child,
    config: PathBuf,
    endpoint: String,
    usual_way: String,
    routes: Arc<Mutex<HashMap<String, Route>>>,
}

impl SteeredProxy {
    /// Calls go to the first of `endpoints`, unless they are steered.
    pub fn start(endpoints: &[&str]) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let address = listener.local_addr().unwrap();
        let config = std::env::temp_dir().join(format!("pando-proxy-{}.cfg", address.port()));
        let backend = |one| format!("backend {one}\n  server one {one} proto h2\n");
        let backends: String = endpoints.iter().map(backend).collect();
        std::fs::write(&config, format!("{CONFIG}{backends}")).unwrap();
        let process = Command::new("/usr/sbin/haproxy")
            .args(["-db", "-f"])
            .arg(&config)
            .stdin(OwnedFd::from(listener))
            .spawn()
            .expect("HAProxy runs");
        let (endpoint, usual_way) = (address.to_string(), endpoints[0].into());
        Self { process, config, endpoint, usual_way, routes: Arc::default() }
    }

    pub async fn connect(&self, options: Options) -> Session {
        let (routes, usual_way) = (self.routes.clone(), self.usual_way.clone());
        let options = Options { endpoints: vec![self.endpoint.clone()], ..options };
        let builder = Session::builder(options).interceptor(move |mut request: Request<()>| {
            let method = request.extensions().get::<GrpcMethod>().unwrap().method();
            let mut routes = routes.lock().unwrap();
            let route = routes.entry(method.into()).or_default();
            route.calls_count += 1;
            let way = route.way.as_ref().unwrap_or(&usual_way);
            request.metadata_mut().insert("way", way.parse().unwrap());
            Ok(request)
        });
        builder.connect().await.unwrap()
    }

    /// Later calls of the rpc `method`, such as "Lock", go to `way`: one of the endpoints, or "404"
    /// or "403" for an answer of the proxy itself.
    pub fn steer(&self, method: &str, way: &str) {
        self.routes.lock().unwrap().entry(method.into()).or_default().way = Some(way.into());
    }

    pub fn calls_count(&self, method: &str) -> usize {
        self.routes.lock().unwrap().get(method).map_or(0, |route| route.calls_count)
    }
}

impl Drop for SteeredProxy {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
        let _ = std::fs::remove_file(&self.config);
    }
}
