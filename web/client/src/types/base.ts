// Types that all parts of the library use.

export interface Events<T> {
  /** on returns a function that removes the listener. The same function is added once. */
  on<K extends keyof T>(event: K, listener: (value: T[K]) => void): () => void
}

export interface Problem {
  /** An error code of docs/reference/calls.md, or "offline" or "closed". */
  code: string
  title: string
  /** Seconds until the same request can succeed. */
  retryAfter?: number
  /** True if the request was sent and its answer was lost. Check its effect before you repeat it. */
  mayHaveEffect?: boolean
  /** True if somebody has ended the login or the user. Only then delete the user's data; a wrong clock or key has the same code. */
  isRevoked?: boolean
}

export interface User {
  id: string
  name: string
  avatar?: string
}

/**
 * Resource is data that loads on first use: when a field is read or a listener is added. It stays current while it has a
 * listener, also after a reconnect. Without a listener it loads again at its next use. It needs no closing.
 */
export interface Resource extends Events<{ change: void }> {
  /** "loading" lasts until the first answer. The old content stays during later loads. */
  readonly status: 'loading' | 'ready' | 'failed'
  /** Why the last load failed. */
  readonly problem: Problem | undefined
  /** load returns when the content is current, and throws the problem. It repeats a load that has failed. */
  load(): Promise<void>
  /** reload asks the node again, also if no change is known. */
  reload(): Promise<void>
}

/** List is a resource that loads in pages. */
export interface List<T> extends Resource {
  /** A new array after each change. */
  readonly items: readonly T[]
  readonly hasMore: boolean
  /** more adds the next page. */
  more(): Promise<void>
}
