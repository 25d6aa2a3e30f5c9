// The settings of the page that embeds the app, and the slots that show its nodes.
import type { Message } from '@madang/chat'
import { isService } from '@madang/chat/display'
import type { ScreenOptions, Slot } from '@madang/chat/element'
import { signal } from '@preact/signals'

type Settings = Pick<ScreenOptions, 'hide' | 'slots' | 'serviceTypes' | 'memberTypes'>

export class Host {
  readonly settings = signal<Settings>({ hide: [], slots: [], serviceTypes: [], memberTypes: [] })
  onSlots: ((slots: readonly Slot[]) => void) | undefined
  private readonly shown = new Set<Slot>()
  private isReportDue = false

  // configure ignores equal settings, since a new value renders all messages again.
  configure(change: Partial<Settings>): void {
    const next = { ...this.settings.peek(), ...change }
    if (JSON.stringify(next) !== JSON.stringify(this.settings.peek())) this.settings.value = next
  }

  shows(part: Settings['hide'][number]): boolean {
    return !this.settings.value.hide.includes(part)
  }

  fills(slot: string): boolean {
    return this.settings.value.slots.includes(slot)
  }

  // draws reports whether the host draws a message. Any member can send any type, so most types count only from a service.
  draws({ type, from }: Message): boolean {
    const { serviceTypes, memberTypes } = this.settings.value
    return memberTypes.includes(type) || (serviceTypes.includes(type) && isService(from))
  }

  // show lists a slot until the returned function is called.
  show(slot: Slot): () => void {
    this.shown.add(slot)
    this.planReport()
    return () => {
      this.shown.delete(slot)
      this.planReport()
    }
  }

  // One report covers a whole render, so a slot that is only replaced keeps the state of its content.
  private planReport(): void {
    if (this.isReportDue) return
    this.isReportDue = true
    queueMicrotask(() => {
      this.isReportDue = false
      this.onSlots?.([...this.shown])
    })
  }
}
