// The state of the shared parts, with the panel's texts and drafts.
import { computed, signal } from '@preact/signals'
import { Ui, useTexts } from '../../ui/context'
import { Drafts } from '../../ui/drafts'
import { allTranslations } from '../../ui/texts/translations'
import type { DeskInfo } from '../wire'
import { url } from './desk'
import { panelTextsFor, type PanelTexts } from './texts'
import { scope, type Visit } from './visit'

// VisitDrafts stores nothing before the first message. The text stays in the field while the conversation is created.
class VisitDrafts extends Drafts {
  private early = ''

  constructor(private readonly visit: Visit) { super(scope) }

  override get(user: string, room: string): string { return super.get(user, room) || this.early }

  override set(user: string, room: string, text: string, sent?: string): void {
    const mayStore = user !== '' && this.visit.hasWritten.peek()
    this.early = mayStore ? '' : text
    if (mayStore) super.set(user, room, text, sent)
  }

  override clear(): void {
    this.early = ''
    this.keepOnly()
  }
}

export class PanelUi extends Ui {
  readonly infoProblem = signal<unknown>(undefined) // why the last request for info has failed
  readonly info = signal<DeskInfo | undefined>(undefined)
  // The texts of the site replace those of the desk.
  override readonly texts = computed(() => {
    const { language = 'en', translation } = this.shown.value ?? {}
    const all = this.info.value?.texts
    const layers = [all?.[language.replace(/-.*/, '')], all?.[language], this.extensions.value.texts]
    return panelTextsFor(language, translation, layers.reduce((own, more) => more ? { ...own, ...more } : own))
  })
  override readonly drafts: VisitDrafts

  constructor(visit: Visit) {
    super({ url, scope, mayFocus: () => document.hasFocus() }, allTranslations)
    this.language.value = new URLSearchParams(location.search).get('lang') ?? this.language.value
    this.drafts = new VisitDrafts(visit)
  }

  protected override storedTexts(code: string, tag: string) {
    const all = this.info.value?.texts
    return all?.[tag] ?? all?.[code]
  }
}

export const usePanelTexts = (): PanelTexts => useTexts() as PanelTexts
