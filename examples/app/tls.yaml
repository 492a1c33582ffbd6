# SPDX-License-Identifier: Apache-2.0
# Adds TLS and tokens to compose.yaml: see "An application with TLS" in docs/compose.md.
x-settings: &settings
  CURLEW_URL: https://n1:2181,https://n2:2181,https://n3:2181
  CURLEW_AUTHORITY: /run/secrets/authority
  CURLEW_TOKEN_FILE: /run/secrets/token

services:
  app:
    environment: *settings
    secrets: [authority, {source: app-token, target: token}]
  nginx:
    environment: *settings
    secrets: [authority, {source: nginx-token, target: token}]

# A secret keeps the owner and mode of its file. So let all users read these files, and close their folder instead.
secrets:
  authority: {file: ~/curlew-prod/prod.pem}
  app-token: {file: ~/curlew-prod/app.token}
  nginx-token: {file: ~/curlew-prod/nginx.token}
