// The state that the shared parts need. A page can have several instances, so no part keeps state in a module.
import { computed, signal, type Signal } from '@preact/signals'
import { createContext } from 'preact'
import { useContext } from 'preact/hooks'
import { Drafts } from './drafts'
import type { Extensions } from './extensions'
import { keep, kept } from './memory'
import { Overlay } from './overlay'
import { textsFor, type ExplainCause, type Texts, type Translations } from './texts'
import { browserLanguage, primaryLanguage, standardTag } from './texts/locale'
import type { OwnTexts } from './texts/own'

export interface Place {
  url: string             // address of the node, without a slash at its end
  scope: string           // prefix of stored keys; it separates the nodes that one origin uses
  mayFocus: () => boolean // false while the user works in another part of the page
  drafts?: Drafts         // replaces the drafts that the browser stores under the scope
}

// preferredLanguage returns the user's choice, or '' to follow the browser.
export const preferredLanguage = (): string => kept('language') ?? ''

export class Ui {
  readonly language = signal(preferredLanguage())
  readonly extensions = signal<Extensions>({})
  private lastShown: { language: string; translation: OwnTexts | undefined } | undefined
  // The last language stays while the next one loads. Before the first one, the frame is empty.
  readonly shown = computed(() => {
    const language = standardTag(this.language.value || browserLanguage((code, tag) => this.hasTexts(code, tag)))
    const translation = this.translations(primaryLanguage(language))
    if (translation !== 'loading') this.lastShown = { language, translation: translation === 'late' ? undefined : translation }
    return this.lastShown
  })
  readonly texts = computed((): Texts => {
    const { language = 'en', translation } = this.shown.value ?? {}
    return { ...textsFor(language, translation, this.extensions.value.texts), explainCause: this.explainCause }
  })
  readonly overlay = new Overlay(this.texts)
  readonly drafts: Drafts
  findPicture?: (address: string | undefined, node: string) => string | undefined // replaces the rule of ownPicture
  clock: { now(): number } = Date // It has the node's time once that is known.
  readonly node: Signal<string> // address of the node that has answered last

  constructor(readonly place: Place, private readonly translations: Translations, private readonly explainCause?: ExplainCause) {
    this.drafts = place.drafts ?? new Drafts(place.scope)
    this.node = signal(place.url)
  }

  // An app's own texts do not name their language, so they count for any.
  private hasTexts(code: string, tag: string): boolean {
    return !!(this.extensions.value.texts ?? this.storedTexts?.(code, tag) ?? this.translations(code))
  }

  // storedTexts returns the texts that the node has for a language.
  protected storedTexts?(code: string, tag: string): OwnTexts | undefined

  // chooseLanguage sets the language and keeps it for later visits.
  chooseLanguage(code: string): void {
    keep('language', code)
    this.language.value = code
  }

  // offerFocus focuses an element that has just appeared, unless the user works elsewhere.
  offerFocus(element: HTMLElement | null | undefined): void {
    if (this.place.mayFocus()) element?.focus({ preventScroll: true })
  }
}

export const UiContext = createContext<Ui | null>(null)

export function useUi(): Ui {
  const ui = useContext(UiContext)
  if (!ui) throw new Error('This component must be inside a Frame.')
  return ui
}

export const useTexts = (): Texts => useUi().texts.value
export const useOverlay = (): Overlay => useUi().overlay
