const longestTimer = 2 ** 31 - 1 // ms; a longer timer would fire at once
const tolerance = 1000 // ms by which a time may differ because its packet was on the way

export function pause(ms: number): Promise<void> {
  return new Promise(resolve => {
    setTimeout(resolve, ms)
  })
}

/** Clock estimates the broker's time, by which messages and mutes end. The clock of a device may be wrong by hours. */
export class Clock {
  /** The device's time minus the broker's when the connection opened, in ms. Unlike now, no backlog can distort it. */
  delayAtConnect = Infinity
  #offset = 0

  now(): number {
    return this.fromDevice(Date.now())
  }

  /** fromDevice converts a time of the device's clock. */
  fromDevice(time: number): number {
    return time + this.#offset
  }

  /** untilPassed returns the ms until a time has passed on the broker, even if the estimate is a little ahead. */
  untilPassed(time: number): number {
    return time + tolerance - this.now()
  }

  /** set takes the time of a packet that the broker has just made. */
  set(time: number): void {
    if (Math.abs(time - this.now()) > tolerance) this.#offset = time - Date.now()
  }

  /** connected takes the time of a CONNACK. */
  connected(time: number): void {
    this.delayAtConnect = Date.now() - time
    this.set(time)
  }

  /** confirm takes the times of a message that the broker has just returned, so its expiry cannot have passed. */
  confirm(storedAt: number, expiresAt: number): void {
    if (this.now() > expiresAt + tolerance) this.set(storedAt)
  }
}

/** Alarm is a timer with one time. It does not keep a program in Node running. */
export class Alarm {
  #timer: ReturnType<typeof setTimeout> | undefined

  constructor(readonly ring: () => void) {}

  /** set replaces the earlier time. Infinity switches the alarm off. */
  set(ms: number): void {
    clearTimeout(this.#timer)
    if (ms === Infinity) return
    this.#timer = setTimeout(this.ring, Math.max(0, Math.min(ms, longestTimer)))
    const timer = this.#timer as { unref?: () => void }
    timer.unref?.()
  }
}
