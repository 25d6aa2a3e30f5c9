// The desk's own texts for the panel and for mails, one language at a time.
import { useSignal } from '@preact/signals'
import { primaryLanguage } from '../../ui/texts/locale'
import { panelTextsFor } from '../panel/texts'
import { useApp, useDesk, useTexts } from './context'
import { fieldsOf, textIn } from './desk'
import { Form } from './form'
import { translationOf } from './texts'

const languageTag = /^[a-z]{2,3}(-[A-Za-z0-9]{2,8})*$/

// As in chat/support/mail_texts.go.
const mail = {
  subject: '{0} has answered you',
  open: 'Read the conversation and reply:',
  attachment: '(with an attachment)',
  card: '(a message that only the chat can show in full)',
  interrupted: '(this answer was interrupted)',
  codeSubject: 'Confirm your address for {0}',
  code: 'To get our answers at this address, enter this code in the chat. If you did not ask for it, ignore this mail.',
  unsubscribe: 'Somebody left this address in our chat. To get no more of these mails:',
}

// flatten returns each key with its text, in which {0} stands for the argument of a function.
function flatten(table: object, prefix = ''): [key: string, text: string][] {
  return Object.entries(table).flatMap(([key, text]: [string, unknown]): [string, string][] => {
    if (typeof text === 'object') return flatten(fieldsOf(text), `${prefix}${key}.`)
    return [[prefix + key, typeof text === 'function' ? (text as (arg: string) => string)('{0}') : (text as string)]]
  })
}

// editableTexts returns the texts that most visitors see.
function editableTexts(language: string): [key: string, text: string][] {
  const t = panelTextsFor(language, translationOf(primaryLanguage(language)))
  const {
    panel,
    write,
    send,
    save,
    emoji,
    today,
    yesterday,
    newMessages,
    toNewest,
    edited,
    deletedMessage,
    retry,
    discard,
  } = t
  const shared = {
    write,
    send,
    save,
    emoji,
    today,
    yesterday,
    newMessages,
    toNewest,
    edited,
    deletedMessage,
    retry,
    discard,
  }
  return flatten({ panel, ...shared, 'files.attach': t.files.attach, 'problem.offline': t.problem.offline, mail })
}

export function TextSettings() {
  const t = useTexts()
  const known = Object.keys(fieldsOf(useDesk().settings.value.texts))
  const language = useSignal('')
  return (
    <section class="box" aria-label={t.ownTexts}>
      <h2>{t.ownTexts}</h2>
      <p class="hint">{t.ownTextsHint}</p>
      <label class="field">
        {t.languageCode}
        <input
          placeholder={known.join(', ') || 'de'}
          autocapitalize="off"
          onInput={event => (language.value = event.currentTarget.value.trim())}
        />
      </label>
      {languageTag.test(language.value) && <Editor key={language.value} language={language.value} />}
    </section>
  )
}

function Editor({ language }: { language: string }) {
  const { overlay } = useApp().ui
  const desk = useDesk()
  const t = useTexts()
  const all = fieldsOf(desk.settings.value.texts)
  const own = fieldsOf(all[language])
  const save = async (form: HTMLFormElement) => {
    // A text with plural forms has no field, and stays.
    const changed = [...new FormData(form)].filter(([key, text]) => text !== textIn(own, key))
    const next = Object.entries({ ...own, ...Object.fromEntries(changed) }).filter(([, text]) => text !== '')
    await desk.changeSettings({ texts: { ...all, [language]: next.length > 0 ? Object.fromEntries(next) : undefined } })
    overlay.toast(() => t.saved)
    return undefined
  }
  return (
    <Form action={t.save} save={save}>
      <div class="own-texts">
        {editableTexts(language).map(([key, text]) => (
          <label class="field" key={key} title={key}>
            {text}
            <input name={key} dir="auto" maxLength={300} defaultValue={textIn(own, key)} />
          </label>
        ))}
      </div>
    </Form>
  )
}
