import { useState, type ReactNode } from 'react'
import { View } from 'react-native'
import { useTexts } from '../look'
import { explain } from '../words'
import { Button, Label, layout, ProblemText } from './basics'
import { useOverlay } from './overlay'

/** useSubmit runs one action at a time, and keeps the reason of its failure. */
export function useSubmit(action: () => Promise<unknown>, describe?: (thrown: unknown) => string | undefined) {
  const t = useTexts()
  const [isBusy, setBusy] = useState(false)
  const [problem, setProblem] = useState('')
  const submit = () => {
    if (isBusy) return
    setBusy(true)
    setProblem('')
    action()
      .catch((thrown: unknown) => { setProblem(describe?.(thrown) ?? explain(thrown, t)) })
      .finally(() => { setBusy(false) })
  }
  return { submit, isBusy, problem }
}

interface SheetFormProps {
  title: string
  button: string
  action: () => Promise<unknown>
  describe?: (thrown: unknown) => string | undefined
  isIncomplete?: boolean
  isDanger?: boolean
  children: ReactNode
}

/** SheetForm closes its sheet when the action has succeeded. After a failure it keeps what the user has entered. */
export function SheetForm({ title, button, action, describe, isIncomplete, isDanger, children }: SheetFormProps) {
  const t = useTexts()
  const { close } = useOverlay()
  const { submit, isBusy, problem } = useSubmit(() => action().then(close), describe)
  return (
    <View style={layout.form}>
      <Label role="heading" kind="heading">{title}</Label>
      {children}
      <ProblemText>{problem}</ProblemText>
      <View style={layout.line}>
        <View style={layout.fill}><Button title={t.cancel} kind="quiet" onPress={close} /></View>
        <View style={layout.fill}><Button title={button} kind={isDanger ? 'danger' : 'main'} isBusy={isBusy} isDisabled={isIncomplete} onPress={submit} /></View>
      </View>
    </View>
  )
}
