// The styles of the parts for files that load later.
import { stylesHook } from '../sheet'
import styles from '../styles/files-later.css?inline'

export const useFileStyles = stylesHook(styles)
