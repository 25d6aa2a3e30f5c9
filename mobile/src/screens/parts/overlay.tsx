// Sheets and toasts above a screen. They replace Alert, which does nothing on the web.

import { createContext, useContext, useEffect, useMemo, useState, type ReactNode } from 'react'
import { AccessibilityInfo, Keyboard, KeyboardAvoidingView, Modal, Pressable, ScrollView, StyleSheet, View, type ModalProps } from 'react-native'
import { SafeAreaProvider, useSafeAreaInsets } from 'react-native-safe-area-context'
import { useTexts, useTheme } from '../look'
import { explain } from '../words'
import { Button, Label, layout, type IconName } from './basics'
import { Row } from './rows'

const toastTime = 4000 // ms

export const wholeScreen: ModalProps = {
  statusBarTranslucent: true, navigationBarTranslucent: true, animationType: 'fade', supportedOrientations: ['portrait', 'landscape'],
}

export interface Overlay {
  /** show replaces the open sheet. iOS opens no Modal while another one closes, so do not close a sheet before it leads to the next. */
  show: (label: string, content: ReactNode) => void
  close: () => void
  toast: (text: string) => void
  /** attempt runs an action, and shows why it has failed. */
  attempt: (action: () => unknown) => void
  /** confirm asks before a destructive action. */
  confirm: (question: string, title: string, action: () => unknown) => void
}

export const OverlayContext = createContext<Overlay | undefined>(undefined)

/** CoveredContext is true inside a covered Layer. */
export const CoveredContext = createContext(false)

export function useOverlay(): Overlay {
  const overlay = useContext(OverlayContext)
  if (!overlay) throw new Error('useOverlay needs a <Screen> above its component.')
  return overlay
}

export function OverlayProvider({ children }: { children: ReactNode }) {
  const t = useTexts()
  const [sheet, setSheet] = useState<{ label: string; content: ReactNode }>()
  const [toast, setToast] = useState<{ text: string }>()
  const isCovered = useContext(CoveredContext)
  if (isCovered && sheet) setSheet(undefined) // a Modal would stay above the covering page

  const overlay = useMemo(() => {
    const made: Overlay = {
      show: (label, content) => {
        Keyboard.dismiss()
        setSheet({ label, content })
      },
      close: () => { setSheet(undefined) },
      toast: text => { setToast({ text }) },
      attempt: action => {
        const run = async () => { await action() }
        run().catch((thrown: unknown) => { made.toast(explain(thrown, t)) })
      },
      confirm: (question, title, action) => { made.show(title, <Question question={question} title={title} action={action} onEnd={made.close} />) },
    }
    return made
  }, [t])

  useEffect(() => {
    if (!toast) return undefined
    AccessibilityInfo.announceForAccessibility(toast.text)
    const timer = setTimeout(() => { setToast(undefined) }, toastTime)
    return () => { clearTimeout(timer) }
  }, [toast])

  const shownToast = toast && <Toast text={toast.text} />
  return (
    <OverlayContext.Provider value={overlay}>
      {children}
      {sheet ? <Sheet label={sheet.label} toast={shownToast}>{sheet.content}</Sheet> : shownToast}
    </OverlayContext.Provider>
  )
}

/** Sheet measures its own insets, since it also covers the tab bar of an app. */
function Sheet({ label, toast, children }: { label: string; toast: ReactNode; children: ReactNode }) {
  const { close } = useOverlay()
  return (
    <Modal aria-label={label} transparent {...wholeScreen} onRequestClose={close}>
      <SafeAreaProvider><Panel label={label}>{children}</Panel>{toast}</SafeAreaProvider>
    </Modal>
  )
}

function Panel({ label, children }: { label: string; children: ReactNode }) {
  const theme = useTheme()
  const t = useTexts()
  const { close } = useOverlay()
  const insets = useSafeAreaInsets()
  return (
    <KeyboardAvoidingView behavior="padding" style={[styles.backdrop, { paddingTop: insets.top }]}>
      <Pressable role="button" aria-label={t.close} onPress={close} style={styles.outside} />
      <View style={[styles.sheet, { backgroundColor: theme.sheet, paddingBottom: insets.bottom + 8 }]}>
        <ScrollView key={label} keyboardShouldPersistTaps="handled" bounces={false}>{children}</ScrollView>
      </View>
    </KeyboardAvoidingView>
  )
}

/** Toast stands at the top, where neither the keyboard nor a sheet covers it. */
function Toast({ text }: { text: string }) {
  const theme = useTheme()
  return (
    <View style={[styles.toastPlace, { top: useSafeAreaInsets().top + 64 }]}>
      <View role="alert" style={[styles.toast, { backgroundColor: theme.text }]}><Label kind="note" color={theme.background}>{text}</Label></View>
    </View>
  )
}

export function Question({ question, title, action, onEnd }: { question: string; title: string; action: () => unknown; onEnd: () => void }) {
  const t = useTexts()
  const { attempt } = useOverlay()
  const agree = () => {
    onEnd()
    attempt(action)
  }
  return (
    <View style={layout.form}>
      <Label style={styles.question}>{question}</Label>
      <Button title={title} kind="danger" onPress={agree} />
      <Button title={t.cancel} kind="quiet" onPress={onEnd} />
    </View>
  )
}

/** MenuItem closes its sheet, and then runs its action. */
export function MenuItem({ action, ...row }: { icon: IconName; title: string; isDanger?: boolean; action: () => unknown }) {
  const { close, attempt } = useOverlay()
  const choose = () => {
    close()
    attempt(action)
  }
  return <Row {...row} onPress={choose} />
}

const styles = StyleSheet.create({
  backdrop: { flex: 1, backgroundColor: 'rgba(0, 0, 0, 0.5)' },
  outside: { flexGrow: 1, minHeight: 44 },
  sheet: { flexShrink: 1, width: '100%', maxWidth: 520, alignSelf: 'center', paddingTop: 12, borderTopLeftRadius: 20, borderTopRightRadius: 20 },
  question: { paddingBottom: 8 },
  toastPlace: { position: 'absolute', left: 24, right: 24, alignItems: 'center', pointerEvents: 'none' },
  toast: { paddingHorizontal: 16, paddingVertical: 10, borderRadius: 12 },
})
