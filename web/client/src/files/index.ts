// The part of the library that handles files. A chat loads it at its first use.

import type { Transfers } from '../hub.js'
import { ChatError } from '../problem.js'
import type { Node } from '../request.js'
import type { DiskFile, FileLimits, FileLink, LinkListener } from '../types/index.js'
import { addressOf, roomPath, type Host } from './host.js'
import { limitsOf } from './limits.js'
import { Links } from './links.js'
import { request } from './request.js'
import { Uploads } from './uploads.js'

export class Files implements Transfers {
  readonly #uploads: Uploads
  readonly #links: Links

  constructor(readonly host: Host, readonly node: Node) {
    this.#uploads = new Uploads(host, node)
    this.#links = new Links(host, node)
  }

  update(): void {
    this.#uploads.update()
  }

  limits(): Promise<FileLimits> {
    return limitsOf(this.host)
  }

  link(room: string, id: string): Promise<FileLink> {
    return this.#links.get(room, id)
  }

  followLink(room: string, id: string, listener: LinkListener): () => void {
    return this.#links.follow(room, id, listener)
  }

  async setAvatar(picture: Blob | DiskFile | null, room?: string): Promise<void> {
    const { calls, people } = this.host
    const { user } = await calls.read<{ user: string }>('whoami') // it waits for the login
    const token = this.node.login?.token
    if (!token) throw new ChatError('unsupported', 'An avatar needs a token. Connect with the options url and login.')
    const path = room === undefined ? `/api/v1/users/${encodeURIComponent(user)}/avatar` : roomPath(room, 'avatar')
    const answer = await request({ method: picture ? 'PUT' : 'DELETE', url: addressOf(this.node, path), token, body: picture })
    if (room !== undefined) return
    const avatar = (answer as { avatar?: unknown } | undefined)?.avatar
    people.learn({ user, name: this.host.me.name, ...typeof avatar === 'string' && avatar && { avatar } })
  }
}
