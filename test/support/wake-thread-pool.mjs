// Node's thread pool can miss a wake-up, so that a file request stays queued while all threads sleep. The next request
// wakes a thread, which then serves both. A fixture's teardown sends no further request and has no time limit, so it
// would hang the whole run. This module therefore sends a request every few seconds, for as long as the worker lives.
import { stat } from 'node:fs';

setInterval(() => stat('.', () => {}), 5000).unref();
