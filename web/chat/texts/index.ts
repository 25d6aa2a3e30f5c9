// The texts of the page, joined with those of the shared parts.
import { computed } from '@preact/signals'
import { texts as shared } from '../../ui/texts'
import { en } from './en'
import { ko } from './ko'

export { explain, setLanguage } from '../../ui/texts'

export const texts = computed(() => ({ ...shared.value, ...shared.value.code === 'ko' ? ko : en }))
