import { connect } from "../src/index.js";

const session = await connect(process.env.PANDO_ENDPOINTS ?? "127.0.0.1:7400");
await session.create("/worker", "ann", { ephemeral: true }); // deleted when the session ends

const lock = await session.lock("/locks/report"); // or { shared, permits, timeoutMs, signal }
lock.lost.addEventListener("abort", () => console.log("stop working:", lock.lost.reason));
await session.transaction().if(lock.guard).create("/report", "done").commitOrFail();
await lock.release();

const leadership = await session.campaign("/boss", "ann");
console.log("leader:", (await session.observe("/boss").take())?.data.toString());
await leadership.resign();

const registration = await session.register("/web/a", "10.0.0.1:80");
console.log("members:", ...(await session.discover("/web")).members().keys());
const cache = await session.cache("/web");
cache.listen((change) => console.log(change.kind, change.path, cache.children("/web")));
await registration.close();
await session.close();
