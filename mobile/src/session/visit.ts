import { ChatError, connect, type Chat, type Login, type Problem } from '@madang/chat'
import type { Database, Databases, Phone } from '../phone'
import { PictureCache } from '../picture-cache'
import { vaultOf } from '../pictures'
import { followPush, type FollowedPush } from '../push'
import { fileName, folderName, nameOf, openSaved, type Saved } from '../saved'
import { inTime } from './deadline'
import type { Navigation } from './navigation'

export interface Handlers {
  login(): Promise<Login>
  /** The broker or the app has refused the login. */
  refused(problem: Problem): void
  report(problem: Problem): void
  navigation: Navigation
}

const deviceKey = 'madang:login-device'
const closed = new ChatError('closed', 'This chat was closed.')

/** Visit has the saved data of one user, and their chat once it is connected. */
export class Visit {
  readonly pictures: PictureCache | undefined
  #chat: Chat | undefined
  #push: FollowedPush | undefined
  #abort = () => {}

  private constructor(readonly phone: Phone, readonly user: string, readonly saved: Saved) {
    const folder = phone.cacheFolder?.(folderName(nameOf(phone), user))
    this.pictures = folder && new PictureCache(folder)
  }

  /** open replaces a damaged file. Otherwise its user could never log in again. */
  static async open(phone: Phone, user: string): Promise<Visit> {
    const { databases } = phone
    const url = nameOf(phone)
    let file: Database | undefined
    const watched: Databases = {
      open: async name => file = await inTime('The database', databases.open(name), 'storage'),
      remove: name => databases.remove(name),
    }
    const saved = await openSaved(watched, url, user).catch(async (error: unknown) => {
      await file?.close()
      if (!/not a database|malformed/.test(String(error))) throw error
      await databases.remove(fileName(url, user))
      return openSaved(databases, url, user)
    })
    return new Visit(phone, user, saved)
  }

  /** device names the login that the saved data belongs to. A new database has none. */
  get device(): string | null {
    return this.saved.storage.getItem(deviceKey)
  }

  setDevice(name: string): void {
    this.saved.storage.setItem(deviceKey, name)
  }

  connect(handlers: Handlers): Chat {
    const { phone } = this
    const { navigation } = handlers
    // A closing chat waits for its login, which can hang on a bad network.
    const chat = this.#connect(() => new Promise((resolve, reject) => {
      this.#abort = () => { reject(closed) }
      handlers.login().then(resolve, reject)
    }))
    chat.on('problem', problem => {
      if (chat.status === 'logged-out') handlers.refused(problem)
      else if (problem !== closed) handlers.report(problem)
    })
    let wasOnline = false
    chat.on('change', () => {
      if (chat.status === 'online' && !wasOnline) this.pictures?.retry()
      wasOnline = chat.status === 'online'
    })
    if (!phone.lifecycle.isInForeground()) void chat.pause()
    this.#push = phone.notifications && followPush(phone.notifications, chat, {
      user: this.user,
      shownRoom: () => navigation.shownRoom(),
      open: room => { navigation.open(room) },
      openList: list => { navigation.open({ list }) },
      onProblem: problem => { handlers.report(problem) },
    })
    return chat
  }

  #connect(login: () => Promise<Login>): Chat {
    const { phone, user, saved } = this
    const vault = vaultOf(phone, saved, user)
    const { url, urls = [] } = phone
    return this.#chat = connect({ url, urls, user, login, storage: saved.storage, cache: saved.cache, ...vault && { vault } })
  }

  /** pause saves at once, because the system can end an app in the background at any time. It deletes the pictures of gone messages. */
  async pause(): Promise<void> {
    await Promise.all([this.#chat?.pause(), this.saved.flush()])
    await this.saved.flush()
    this.pictures?.keepOnly(this.saved.fileIDs)
  }

  resume(): void {
    this.#chat?.resume()
    this.pictures?.retry()
    void this.refreshPush()
  }

  async refreshPush(): Promise<void> {
    await this.#push?.refresh()
  }

  /** close keeps the saved data. */
  async close(): Promise<void> {
    this.#push?.stop()
    this.pictures?.close()
    const closing = this.#chat?.close()
    this.#abort()
    await closing
    await this.saved.close()
  }

  /** erase deletes the database, the files of unsent messages, the notifications and the pictures. */
  async erase(): Promise<void> {
    this.#push?.stop()
    this.pictures?.close()
    const forgetting = (this.#chat ?? this.#connect(() => Promise.reject(closed))).forget()
    this.#abort()
    await forgetting
    await this.saved.remove()
    await clearNotifications(this.phone)
    this.pictures?.folder.clear()
  }
}

export async function clearNotifications({ notifications }: Phone): Promise<void> {
  await notifications?.dismiss().catch(() => {})
  await notifications?.setBadge(0).catch(() => {}) // after the dismissal, because Android keeps the badge while a notification is left
}
