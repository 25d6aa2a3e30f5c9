// The settings of the page that embeds the app, and the slots that show its nodes.
import type { Message } from '@madang/chat'
import { isService } from '@madang/chat/display'
import type { Feature, ScreenOptions, Slot } from '@madang/chat/element'
import { signal } from '@preact/signals'
import { ownPicture } from '../ui/avatar'
import { parseAddress } from '../ui/parse-address'

type Settings = Pick<ScreenOptions, 'hide' | 'features' | 'slots' | 'serviceTypes' | 'memberTypes'>

export class Host {
  readonly settings = signal<Settings>({ hide: [], slots: [], serviceTypes: [], memberTypes: [] })
  readonly pictureOrigins = signal<string | null>(null) // separated by spaces; null allows only pictures on the node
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

  enables(feature: Feature): boolean {
    return !!this.settings.value.features?.includes(feature)
  }

  fills(slot: string): boolean {
    return this.settings.value.slots.includes(slot)
  }

  // draws reports whether the host draws a message. Any member can send any type, so most types count only from a service.
  draws({ type, from }: Message): boolean {
    const { serviceTypes, memberTypes } = this.settings.value
    return memberTypes.includes(type) || (serviceTypes.includes(type) && isService(from))
  }

  // findPicture returns the address of a picture if it is on the node, on the page's origin, or on an origin that the page names.
  readonly findPicture = (address: string | undefined, node: string): string | undefined => {
    const origins = this.pictureOrigins.value
    if (origins === null || !address || address.startsWith('/api/v1/')) return ownPicture(address, node)
    const url = parseAddress(address, document.baseURI)
    const allowed = [node, location.href, ...origins.split(/[\s,]+/)].map(origin => parseAddress(origin)?.origin)
    return url?.protocol.startsWith('http') && allowed.includes(url.origin) ? url.href : undefined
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
