// Requests to the broker. Every function takes the signal of the page, which ends with it.

export const session = { principal: '', read_only: false };

const form = (values) => new URLSearchParams(Object.entries(values).filter(([, value]) => value != null));

// Without the name and password that the address of the page may have: fetch() refuses those.
export const address = (path, values = {}) => `${location.origin}${location.pathname}api/v1/${path}?${form(values)}`;

// Offsets and producer ids may pass 2^53, where a number would lose digits.
const parse = (text) => JSON.parse(text, (_, value, context) =>
  Number.isInteger(value) && !Number.isSafeInteger(value) && context ? context.source : value);

async function send(url, options) {
  let response;
  try {
    response = await fetch(url, options);
  } catch (error) {
    throw options.signal?.aborted ? error : new Error('The broker does not answer.');
  }
  if (response.ok) return response;
  const { error } = await response.json().catch(() => ({ error: response.statusText }));
  throw Object.assign(new Error(error[0].toUpperCase() + error.slice(1)), { status: response.status });
}

export const get = async (path, values, signal) => parse(await (await send(address(path, values), { signal })).text());

export const post = async (path, values) =>
  parse(await (await send(address(path), { method: 'POST', headers: { 'X-Dlog-Console': '1' }, body: form(values) })).text());

// Server-sent events, read by hand: EventSource would hide why the broker refuses a stream.
// `take` gets the events of each piece that arrives.
export async function stream(path, values, signal, take) {
  const reader = (await send(address(path, values), { signal })).body.pipeThrough(new TextDecoderStream()).getReader();
  for (let rest = ''; ;) {
    const { value, done } = await reader.read();
    if (done) return;
    const blocks = (rest + value).split('\n\n');
    rest = blocks.pop();
    const events = blocks.map((block) => {
      const fields = Object.fromEntries(block.split('\n').map((line) => [line.split(':', 1)[0], line.slice(line.indexOf(':') + 2)]));
      return { name: fields.event, id: fields.id, data: parse(fields.data) };
    });
    const failure = events.find((event) => event.name === 'failed');
    if (failure) throw new Error(failure.data.error);
    take(events);
  }
}

// Resolves after `ms`, or later while the tab is hidden: nobody looks then.
export async function pause(ms) {
  await new Promise((resolve) => setTimeout(resolve, ms));
  if (document.hidden) await new Promise((resolve) => document.addEventListener('visibilitychange', resolve, { once: true }));
}
