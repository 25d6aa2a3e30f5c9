// Keeps text readable on the colours that the embedding page sets.
import { correctTextColor, type Rgb } from '@madang/chat/display'
import { useLayoutEffect, useRef } from 'preact/hooks'

// These are names of variables in base.css.
const backgrounds = ['ground', 'surface', 'raised', 'hover', 'chosen', 'own', 'other', 'warn-ground']
const texts = ['text', 'soft', 'link', 'warn']
const names = [...backgrounds, ...texts, 'main', 'on-main']

const secondaryContrast = 5.5
const leastAlpha = 0.9

type Colors = Record<string, string>

// parse reads a computed color(srgb …). It returns nothing for a translucent colour, whose look depends on what lies below.
function parse(color = ''): Rgb | undefined {
  const numbers = /^color\(srgb (.*)\)$/.exec(color)?.[1]?.split(/[ /]+/).map(Number)
  if (!numbers || (numbers[3] ?? 1) < leastAlpha) return undefined
  return numbers.slice(0, 3).map(share => 255 * Math.min(1, Math.max(0, share)))
}

function correct(colors: Colors, text: string, background: string): string | undefined {
  const [front, back] = [parse(colors[text]), parse(colors[background])]
  return (
    front && back && correctTextColor(front, back, ['text', 'on-main'].includes(text) ? undefined : secondaryContrast)
  )
}

// textRules returns a rule with the colours of text for each rule that sets a background. Both have the same selector and order.
function textRules(rules: CSSRuleList, colors: Colors): string {
  const ruleFor = (rule: CSSRule): string => {
    if (rule instanceof CSSMediaRule) return `@media ${rule.conditionText} {${textRules(rule.cssRules, colors)}}`
    if (!(rule instanceof CSSStyleRule)) return ''
    const { selectorText, style } = rule
    const background = backgrounds.find(name => style.background.endsWith(`var(--${name})`))
    const isClear = ['initial', 'transparent'].includes(style.backgroundColor)
    if (!background) return isClear ? `${selectorText} {${texts.map(text => `--${text}: inherit;`).join('')}}` : ''
    const variables = texts.map(text => `--${text}: ${correct(colors, text, background) ?? colors[text] ?? ''};`)
    // The second selector has the specificity of a tag, so a colour that a class sets stays.
    return `${selectorText} {${variables.join('')}} :where(${selectorText}):not(html) {color: var(--text)}`
  }
  return [...rules].map(ruleFor).join('')
}

function corrections(sheets: CSSStyleSheet[], colors: Colors): string {
  const onMain = correct(colors, 'on-main', 'main')
  const isUnreadable = backgrounds.some(background => texts.some(text => correct(colors, text, background)))
  const rules = isUnreadable ? sheets.map(sheet => textRules(sheet.cssRules, colors)) : []
  return `${onMain ? `.frame {--on-main: ${onMain}}` : ''}${rules.join('')}`
}

// Palette has an invisible sample of each colour. A transition of a sample reports that the page or the system has changed it.
export function Palette() {
  const ref = useRef<HTMLDivElement>(null)
  useLayoutEffect(() => {
    const box = ref.current
    if (!box) return undefined
    const root = box.getRootNode() as ShadowRoot
    const sheet = new CSSStyleSheet()
    const otherSheets = () => root.adoptedStyleSheets.filter(other => other !== sheet)
    let applied = ''
    const update = () => {
      const samples = [...box.children].map(sample => getComputedStyle(sample).color)
      if (samples.join() === applied) return
      applied = samples.join()
      sheet.replaceSync(
        corrections(otherSheets(), Object.fromEntries(names.map((name, i) => [name, samples[i] ?? '']))),
      )
    }
    root.adoptedStyleSheets = [...otherSheets(), sheet]
    box.addEventListener('transitionend', update)
    // The observer reports the first display and each later one, since no transition runs under display: none.
    const displays = new ResizeObserver(update)
    displays.observe(box)
    return () => {
      displays.disconnect()
      root.adoptedStyleSheets = otherSheets()
    }
  }, [])
  return (
    <div class="palette" ref={ref}>
      {names.map(name => (
        <i key={name} style={{ color: `color-mix(in srgb, var(--${name}), var(--${name}))` }} />
      ))}
    </div>
  )
}
