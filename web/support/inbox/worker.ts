// The service worker of the inbox. It only shows pushes.
import { showPushes } from '../../ui/push-worker'

showPushes('../../chat/')
