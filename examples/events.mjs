// SPDX-License-Identifier: MIT
// Prints the cluster's events as lines of JSON, and continues after an interruption without a gap:
//   node events.mjs 'http://localhost:12587/api/v1/events?initial=1&filter=group.*'
// It needs Node.js 26. In a browser, EventSource does all of this.
import { setTimeout } from "node:timers/promises";

const url = new URL(process.argv[2]);
for (let last = ""; ; await setTimeout(1000)) {
  const response = await fetch(url, { headers: { "Last-Event-ID": last } }).catch(() => null);
  if (!response) continue;
  if (response.status >= 400 && response.status < 500) throw new Error(`refused: ${response.status}`); // 410: the position is gone
  let rest = "";
  try {
    for await (const text of response.body.pipeThrough(new TextDecoderStream())) {
      const messages = (rest + text).split("\n\n");
      rest = messages.pop();
      for (const message of messages) {
        const fields = Object.fromEntries(message.split("\n").map((line) => line.split(/: (.*)/s)));
        if (fields.data && !fields.event) console.log(fields.data);
        last = fields.id ?? last;
      }
    }
  } catch {} // the connection broke
}
