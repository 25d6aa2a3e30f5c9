import { asError, ChatError, isTemporary } from '../problem.js'
import type { Node } from '../request.js'
import { isObject, maybe, shape } from '../shape.js'
import { Alarm, pause } from '../time.js'
import type { FileLink, LinkListener } from '../types/index.js'
import { addressOf, type Host } from './host.js'

const idsPerCall = 100
const mostKept = 2000
const gathering = 10 // ms in which the links of one screen are collected
const reserve = 3_600_000 // ms; a link is renewed this long before its end, or in the middle of a shorter life
const checkPause = 60_000 // ms; one long timer would not count the time in which a device sleeps
const retryPause = 3000 // ms

interface Answer {
  links: Record<string, unknown>
  expires?: number
}

interface Kept {
  link: Promise<FileLink>
  renewAt: number // by the broker's clock
}

interface Batch {
  ids: string[]
  answer: Promise<Answer>
}

const isPath = (value: unknown) => typeof value === 'string' && value.startsWith('/')
const isPaths = shape({ url: isPath, thumb: maybe(isPath) })

/** Links asks for the addresses of files in batches, and keeps each until shortly before its end. */
export class Links {
  readonly #kept = new Map<string, Kept>() // oldest first
  readonly #batches = new Map<string, Batch>() // by room, while they take more ids
  #owner = ''

  constructor(readonly host: Host, readonly node: Node) {}

  get(room: string, id: string): Promise<FileLink> {
    const { me, clock } = this.host
    const owner = [me.id, this.node.url, this.node.login?.token].join() // a link has the rights of its login, and ends with it
    if (owner !== this.#owner) this.#kept.clear()
    this.#owner = owner
    const key = [room, id].join('/')
    const known = this.#kept.get(key)
    if (known && known.renewAt > clock.now()) return known.link

    const link = this.#ask(room, id).then(({ links, expires }) => {
      const life = (expires || Infinity) - clock.now()
      kept.renewAt = clock.now() + Math.max(life - reserve, life / 2)
      return this.#linkOf(isObject(links) ? links[id] : undefined)
    })
    const kept: Kept = { link, renewAt: Infinity }
    link.catch(() => { kept.renewAt = 0 })
    this.#keep(key, kept)
    return link
  }

  /** follow reports the link, and each one that replaces it. It returns a function that stops. */
  follow(room: string, id: string, listener: LinkListener): () => void {
    let last: FileLink | undefined
    let isWanted = true
    const check = async () => {
      const outcome = await this.get(room, id).catch(asError)
      if (!isWanted) return
      if (outcome instanceof ChatError) {
        if (isTemporary(outcome)) alarm.set(retryPause)
        else listener(undefined, outcome)
        return
      }
      alarm.set(checkPause)
      if (outcome.url === last?.url) return
      last = outcome
      listener(outcome)
    }
    const alarm = new Alarm(() => { void check() })
    void check()
    return () => {
      isWanted = false
      alarm.set(Infinity)
    }
  }

  #keep(key: string, kept: Kept): void {
    this.#kept.delete(key)
    this.#kept.set(key, kept)
    for (const oldest of this.#kept.keys()) {
      if (this.#kept.size <= mostKept) break
      this.#kept.delete(oldest)
    }
  }

  #ask(room: string, id: string): Promise<Answer> {
    const open = this.#batches.get(room)
    const batch = open && open.ids.length < idsPerCall ? open : this.#newBatch(room)
    batch.ids.push(id)
    return batch.answer
  }

  #newBatch(room: string): Batch {
    const ids: string[] = []
    const answer = pause(gathering).then(() => {
      if (this.#batches.get(room)?.ids === ids) this.#batches.delete(room)
      return this.host.calls.read<Answer>('files.links', { room, ids })
    })
    this.#batches.set(room, { ids, answer })
    return { ids, answer }
  }

  #linkOf(found: unknown): FileLink {
    if (!isPaths(found)) throw new ChatError('not_found', 'This file does not exist, or the user may not read it.')
    const paths = found as { url: string; thumb?: string }
    const url = addressOf(this.node, paths.url)
    return { url, thumb: paths.thumb && addressOf(this.node, paths.thumb), download: `${url}${url.includes('?') ? '&' : '?'}download=true` }
  }
}
