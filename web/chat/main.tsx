import { render } from 'preact'
import { App } from './app'
import { resume } from './session'
import './styles/base.css'
import './styles/page.css'
import './styles/feed.css'

resume()
render(<App />, document.body)
