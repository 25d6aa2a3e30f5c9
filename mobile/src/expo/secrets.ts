import { AFTER_FIRST_UNLOCK_THIS_DEVICE_ONLY, deleteItemAsync, getItemAsync, setItemAsync } from 'expo-secure-store'
import type { Secrets } from '../phone'

// A backup must not carry the login to another phone, and a renewal may end after the screen has locked.
const options = { keychainAccessible: AFTER_FIRST_UNLOCK_THIS_DEVICE_ONLY }

export const secrets: Secrets = {
  get: key => getItemAsync(key, options),
  set: (key, value) => setItemAsync(key, value, options),
  remove: key => deleteItemAsync(key, options),
}
