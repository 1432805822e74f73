// kafkajs behind the commands of tests/compat/run.py; it consumes only in a group.
import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { createInterface } from 'node:readline'
import kafkajs from 'kafkajs'
import snappy from 'kafkajs-snappy'

const { CompressionCodecs, CompressionTypes, Kafka, Partitioners, logLevel } = kafkajs
CompressionCodecs[CompressionTypes.Snappy] = snappy

// Over TLS, if the environment says how (tests/lib/secure.py).
const { LOGIN_CA, LOGIN_MECHANISM, LOGIN_USER: username, LOGIN_PASSWORD: password } = process.env
const login = LOGIN_MECHANISM &&
  { ssl: { ca: [readFileSync(LOGIN_CA)] }, sasl: { mechanism: LOGIN_MECHANISM.toLowerCase(), username, password } }

const decode = text => (text === '-' ? null : Buffer.from(text, 'hex'))

function headersOf (text) {
  const headers = {}
  for (const pair of text ? text.split(',') : []) {
    const [name, value] = pair.split('=')
    headers[name] = decode(value)
  }
  return headers
}

function messagesOf (path) {
  return readFileSync(path, 'utf8').trimEnd().split('\n').map(line => {
    const [partition, timestamp, key, value, headers] = line.split('\t')
    return { partition: Number(partition), timestamp, key: decode(key), value: decode(value), headers: headersOf(headers) }
  })
}

async function produce (bootstrap, topic, codec, path, mode) {
  const compression = { none: CompressionTypes.None, gzip: CompressionTypes.GZIP, snappy: CompressionTypes.Snappy }[codec]
  const kafka = new Kafka({ ...login, brokers: [bootstrap], logLevel: logLevel.ERROR })
  const producer = kafka.producer({
    createPartitioner: Partitioners.DefaultPartitioner,
    idempotent: mode === 'idempotent',
    maxInFlightRequests: 1
  })
  await producer.connect()
  const messages = messagesOf(path)
  for (let i = 0; i < messages.length; i += 50) {
    await producer.send({ topic, compression, messages: messages.slice(i, i + 50), acks: -1 })
  }
  await producer.disconnect()
}

async function transact (bootstrap, topic, path, group) {
  const kafka = new Kafka({ ...login, brokers: [bootstrap], logLevel: logLevel.ERROR })
  const producer = kafka.producer({
    createPartitioner: Partitioners.DefaultPartitioner, idempotent: true, maxInFlightRequests: 1, transactionalId: topic
  })
  await producer.connect()
  const messages = messagesOf(path)
  for (let begin = 0; begin < messages.length; begin += 50) {
    const some = messages.slice(begin, begin + 50)
    const offset = String(begin + some.length)
    for (const end of ['abort', 'commit']) {
      const transaction = await producer.transaction()
      await transaction.send({ topic, messages: some, acks: -1 })
      await transaction.sendOffsets({ consumerGroupId: group, topics: [{ topic, partitions: [{ partition: 0, offset }] }] })
      await transaction[end]()
    }
  }
  await producer.disconnect()
}

const encode = data => (data === null || data === undefined ? '-' : Buffer.from(data).toString('hex'))

async function consume (bootstrap, topic, count, group) {
  const kafka = new Kafka({ ...login, brokers: [bootstrap], logLevel: logLevel.ERROR })
  const consumer = kafka.consumer({ groupId: group })
  const lines = []
  await consumer.connect()
  await consumer.subscribe({ topic, fromBeginning: true })
  await new Promise((resolve, reject) => {
    consumer.on(consumer.events.CRASH, event => reject(event.payload.error))
    consumer.run({
      eachMessage: async ({ partition, message }) => {
        const headers = Object.entries(message.headers ?? {}).map(([name, value]) => `${name}=${encode(value)}`)
        lines.push([message.offset, partition, message.timestamp, encode(message.key), encode(message.value),
          headers.join(',')].join('\t'))
        if (lines.length === Number(count)) resolve()
      }
    })
  })
  await consumer.disconnect() // commits what was handled, and leaves
  console.log(lines.join('\n'))
}

// Members of groups, by lines of standard input as Members.java has them.
async function join (kafka, name, groupId, topic) {
  const consumer = kafka.consumer({ groupId, heartbeatInterval: 300, maxWaitTimeInMs: 200 })
  const has = parts => console.log([name, 'has', ...parts].join(' '))
  consumer.on(consumer.events.CRASH, event => console.log(`${name} failed ${event.payload.error}`))
  consumer.on(consumer.events.REBALANCING, () => has([]))
  consumer.on(consumer.events.GROUP_JOIN, ({ payload }) =>
    has(Object.entries(payload.memberAssignment).flatMap(([of, parts]) => parts.map(part => `${of}-${part}`))))
  await consumer.connect()
  await consumer.subscribe({ topic, fromBeginning: true })
  await consumer.run({
    eachMessage: async ({ partition, message }) =>
      console.log(`${name} read ${topic}-${partition} ${message.offset} ${message.value}`)
  })
  return consumer
}

async function members (bootstrap) {
  const kafka = new Kafka({ ...login, brokers: [bootstrap], logLevel: logLevel.NOTHING })
  const running = new Map()
  for await (const line of createInterface({ input: process.stdin })) {
    const [what, name, group, , topic] = line.split(' ')
    if (what === 'join') {
      running.set(name, await join(kafka, name, group, topic))
    } else {
      await running.get(name).disconnect() // commits what was handled, and leaves
      running.delete(name)
      console.log(`${name} left`)
    }
  }
  await Promise.all([...running.values()].map(consumer => consumer.disconnect()))
}

const [command, ...args] = process.argv.slice(2)
if (command === 'version') {
  console.log('kafkajs', createRequire(import.meta.url)('kafkajs/package.json').version)
} else if (command === 'produce') {
  await produce(...args)
} else if (command === 'transact') {
  await transact(...args)
} else if (command === 'consume') {
  await consume(...args)
} else if (command === 'members') {
  await members(...args)
} else {
  throw new Error(`no command ${command}`)
}
