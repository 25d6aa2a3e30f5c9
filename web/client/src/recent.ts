const mostViews = 20
const mostRows = 100
const lifetime = 10 * 60_000 // ms

/** Recent keeps the last rows of the views that were closed last, for a time without a connection. */
export class Recent<Row> {
  readonly #kept = new Map<object, { rows: Row[]; until: number }>() // oldest first

  put(view: object, rows: readonly Row[]): void {
    this.#kept.delete(view)
    this.#kept.set(view, { rows: rows.slice(-mostRows), until: Date.now() + lifetime })
    for (const [other, { until }] of this.#kept) {
      if (this.#kept.size > mostViews || until < Date.now()) this.#kept.delete(other)
    }
  }

  get(view: object): readonly Row[] | undefined {
    const kept = this.#kept.get(view)
    return kept && kept.until >= Date.now() ? kept.rows : undefined
  }

  remove(view: object): void {
    this.#kept.delete(view)
  }

  clear(): void {
    this.#kept.clear()
  }
}
