// Text fields. None has value or maxLength, because both break the input of Korean on iOS (react-native#56463).

import { useRef, type Ref } from 'react'
import { StyleSheet, TextInput, View, type TextInputProps } from 'react-native'
import { useTexts, useTheme } from '../look'
import { Icon, IconButton, Label, target } from './basics'

type InputProps = Omit<TextInputProps, 'value' | 'maxLength'> & { label: string; ref?: Ref<TextInput> }

/** These props keep the keyboard from changing a user name or a token. */
export const verbatim = { autoCapitalize: 'none', autoCorrect: false } as const

export function Input({ label, style, ...rest }: InputProps) {
  const theme = useTheme()
  return (
    <TextInput
      aria-label={label} placeholderTextColor={theme.secondaryText} keyboardAppearance={theme.isDark ? 'dark' : 'light'}
      style={[styles.input, { color: theme.text, backgroundColor: theme.surface, outlineColor: theme.accent }, style]} {...rest}
    />
  )
}

export function Field({ rule, ...props }: InputProps & { rule?: string | undefined }) {
  return (
    <View style={styles.field}>
      <Label aria-hidden kind="note">{props.label}</Label>
      <Input {...props} />
      {rule ? <Label kind="note">{rule}</Label> : null}
    </View>
  )
}

export function SearchField({ label, text, onChange }: { label: string; text: string; onChange: (text: string) => void }) {
  const theme = useTheme()
  const t = useTexts()
  const input = useRef<TextInput>(null)
  const clear = () => {
    input.current?.clear()
    onChange('')
  }
  return (
    <View style={styles.search}>
      <Input ref={input} label={label} placeholder={label} onChangeText={onChange} returnKeyType="search" style={styles.searchInput} {...verbatim} />
      <View style={styles.lens}><Icon name="search" size={20} color={theme.secondaryText} /></View>
      {text !== '' && <View style={styles.clear}><IconButton icon="close" label={t.clearSearch} color={theme.secondaryText} onPress={clear} /></View>}
    </View>
  )
}

const styles = StyleSheet.create({
  input: { minHeight: 48, paddingHorizontal: 14, borderRadius: 12, fontSize: 16 },
  field: { gap: 4 },
  search: { marginHorizontal: 16, marginVertical: 4, justifyContent: 'center' },
  searchInput: { minHeight: target, paddingLeft: 40, paddingRight: target },
  lens: { position: 'absolute', left: 12, pointerEvents: 'none' },
  clear: { position: 'absolute', right: 0 },
})
