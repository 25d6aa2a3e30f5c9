// nginx and HAProxy in front of one node, as proxies of HTTP that pass WebSocket.
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { startProgram } from '../program.mjs'

export const proxies = {
  nginx: (dir, address, node) => [['/usr/sbin/nginx', '-p', dir, '-e', 'stderr', '-c'], `
    daemon off; master_process off; user root; pid nginx.pid; error_log stderr crit;
    events {}
    http {
      access_log off;
      ${['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((kind) => `${kind}_temp_path ${kind};`).join(' ')}
      server {
        listen ${address};
        location / {
          proxy_pass http://${node}; proxy_http_version 1.1; proxy_set_header Host $http_host;
          proxy_set_header Upgrade $http_upgrade; proxy_set_header Connection $http_connection;
        }
      }
    }`],
  HAProxy: (_, address, node) => [['/usr/sbin/haproxy', '-db', '-f'], `
    listen web
      mode http
      timeout connect 1m
      timeout client 1m
      timeout server 1m
      bind ${address}
      server one ${node}\n`],
}

// startHttpProxy starts one of the proxies, which ends with the test.
export async function startHttpProxy(t, name, address, node) {
  const dir = await mkdtemp(join(tmpdir(), 'madang-proxy-'))
  const [command, config] = proxies[name](dir, address, new URL(node.url).host)
  await writeFile(join(dir, 'proxy.conf'), config)
  const stop = await startProgram([...command, join(dir, 'proxy.conf')], `http://${address}/api/v1/health`)
  t.after(async () => {
    await stop()
    await rm(dir, { recursive: true, force: true })
  })
}
