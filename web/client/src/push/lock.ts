/** A suspended page can keep the lock, and a push must be shown all the same. */
const patience = 5000

/**
 * lockNotifications lets the worker and the pages list or show notifications one at a time. Chromium deletes the record of a
 * notification that is listed while it appears. No page can close it after that.
 */
export async function lockNotifications<T>(work: () => Promise<T>): Promise<T> {
  const signal = AbortSignal.timeout(patience)
  try {
    return await navigator.locks.request('madang-notifications', { signal }, work)
  } catch (error) {
    if (error !== signal.reason) throw error
    return work()
  }
}
