import type { Problem } from '@madang/chat'
import { useRef, useState } from 'react'
import { ScrollView, StyleSheet, View, type TextInput } from 'react-native'
import { usePhone, useSession } from '../../session/context'
import { useTexts, useTheme, type LookProps } from '../look'
import { Button, Icon, Label, layout, ProblemText } from '../parts/basics'
import { Field, verbatim } from '../parts/fields'
import { useSubmit } from '../parts/form'
import { Page, Screen } from '../parts/screen'
import { useAccounts } from './accounts'

/** LoginView logs a user in with a password, and creates accounts if the node allows that. */
export function LoginView(props: LookProps) {
  return <Screen {...props}><Login /></Screen>
}

function Login() {
  const theme = useTheme()
  const t = useTexts()
  const phone = usePhone()
  const ways = useAccounts()
  const [isNew, setNew] = useState(false)
  const hasPasswords = ways.password !== 'none' && !phone.login
  return (
    <Page>
      <ScrollView keyboardShouldPersistTaps="handled" contentContainerStyle={styles.page}>
        <View style={[styles.mark, { backgroundColor: theme.accent }]}><Icon name="bubble" size={40} color={theme.onAccent} /></View>
        <Label role="heading" kind="title" style={layout.centred}>{isNew ? t.signUp : t.welcome}</Label>
        <Label kind="note" style={[layout.centred, styles.hint]}>{!hasPasswords && !phone.login ? t.noPasswords : isNew ? t.signUpHint : t.logInHint}</Label>
        {phone.login && <OwnIssuer />}
        {hasPasswords && <Form key={String(isNew)} isNew={isNew} needsToken={ways.register === 'token'} passwordLength={ways.minPasswordLength} />}
        {hasPasswords && (isNew || ways.register !== 'closed') && <Button title={isNew ? t.haveAccount : t.signUp} kind="link" onPress={() => { setNew(!isNew) }} />}
      </ScrollView>
    </Page>
  )
}

/** OwnIssuer asks the app for a token again. */
function OwnIssuer() {
  const t = useTexts()
  const session = useSession()
  const { submit, isBusy, problem } = useSubmit(() => session.logIn())
  return (
    <>
      <ProblemText>{problem || (session.problem && t.loggedOut)}</ProblemText>
      <Button title={t.logIn} isBusy={isBusy} onPress={submit} />
    </>
  )
}

function Form({ isNew, needsToken, passwordLength }: { isNew: boolean; needsToken: boolean; passwordLength: number }) {
  const t = useTexts()
  const session = useSession()
  const [typedUser, setUser] = useState('')
  const [password, setPassword] = useState('')
  const [name, setName] = useState('')
  const [token, setToken] = useState('')
  const nameField = useRef<TextInput>(null)
  const passwordField = useRef<TextInput>(null)
  const user = typedUser.trim()
  const enter = () => isNew
    ? session.register({ user, password, name: name.trim() || undefined, token: token.trim() || undefined })
    : session.logIn(user, password)
  const { submit, isBusy, problem } = useSubmit(enter, thrown => {
    const { code = '' } = thrown as Partial<Problem>
    return isNew && ['unauthenticated', 'token_expired'].includes(code) ? t.cause.badRegistrationToken : undefined
  })
  const ruleOf = (text: string) => isNew && text !== problem ? text : undefined // a broken rule is shown as the problem
  const isComplete = user !== '' && password !== ''
  return (
    <>
      <Field
        label={t.userName} rule={ruleOf(t.badUserName)} onChangeText={setUser} autoComplete="username" {...verbatim}
        returnKeyType="next" submitBehavior="submit" onSubmitEditing={() => (nameField.current ?? passwordField.current)?.focus()}
      />
      {isNew && (
        <Field ref={nameField} label={t.displayName} onChangeText={setName} autoComplete="name" returnKeyType="next" submitBehavior="submit" onSubmitEditing={() => passwordField.current?.focus()} />
      )}
      <Field
        ref={passwordField} label={t.password} onChangeText={setPassword} secureTextEntry autoComplete={isNew ? 'new-password' : 'current-password'} {...verbatim}
        rule={ruleOf(t.cause.shortPassword(passwordLength))} returnKeyType="go" onSubmitEditing={() => { if (isComplete) submit() }}
      />
      {isNew && needsToken && <Field label={t.registrationToken} onChangeText={setToken} {...verbatim} />}
      <ProblemText>{problem || (session.problem && !isNew && t.loggedOut)}</ProblemText>
      <View style={styles.submit}><Button title={isNew ? t.signUp : t.logIn} isBusy={isBusy} isDisabled={!isComplete} onPress={submit} /></View>
    </>
  )
}

const styles = StyleSheet.create({
  page: { flexGrow: 1, justifyContent: 'center', gap: 12, width: '100%', maxWidth: 420, alignSelf: 'center', padding: 24 },
  mark: { width: 72, height: 72, borderRadius: 22, alignSelf: 'center', alignItems: 'center', justifyContent: 'center' },
  hint: { marginTop: -8, marginBottom: 8 },
  submit: { marginTop: 8 },
})
