# SPDX-License-Identifier: Apache-2.0
openapi: 3.1.0
info:
  title: Curlew
  version: '@VERSION@'
  license:
    name: Apache-2.0
    identifier: Apache-2.0
  summary: A coordination service that you talk to with curl.
  description: |
    Curlew keeps a small tree of *znodes* (paths with a value and a version) safe and consistent, so
    that programs on many machines can agree on who leads, what the configuration is and what is
    left to do. The data model is ZooKeeper's; the interface is plain HTTP and JSON.

        curl --data-binary hello http://127.0.0.1:2181/v1/znodes/greeting
        curl http://127.0.0.1:2181/v1/znodes/greeting

    **Paths.** Everything behind `/v1/znodes` is the znode path, percent-decoded once per component.
    `/v1/znodes` and `/v1/znodes/` are the root. A component cannot hold an encoded `/` or NUL and
    is at most 500 bytes; the other rules are ZooKeeper's: no empty component, no `.` or `..`, no
    control characters, and no code points from U+D800 to U+F8FF, from U+FFF0 to U+FFFF or above.

    **Queries.** A flag is on when it is bare, empty, `1` or `true`, and off when it is `0` or
    `false`. An unknown parameter, a repeated one or a wrong value is `400 bad-query`: a typo never
    passes silently. `+` is a space.

    **Bodies.** The body of PUT and POST on a znode is its value, byte for byte, whatever the
    Content-Type says. JSON bodies are parsed whatever the Content-Type says. Send them with
    `--data-binary`: `-d` strips line ends.

    **Positions.** Every change of the state has a number, the *zxid*; the next change has the next
    number. Every reply carries one in `X-Zxid`: a write's own, or that of the state which was read.

    **Retrying.** A mutation with an `Idempotency-Key` is executed at most once, however often it is
    sent. Every error says in `outcome` whether something happened.

    **Sessions.** A session lives as long as its holder is heard of within its timeout: any request
    with the header `Curlew-Session` counts. Ephemeral znodes end with their session.

    **Methods.** HEAD is answered wherever GET is, and OPTIONS everywhere with 204 and `Allow`. Any
    other method is `405 method-not-allowed` with `Allow`.

    **Watching.** `GET /v1/znodes/a?wait=30s` waits for a change, `GET /v1/watch/a` is a stream of
    them (Server-Sent Events), which resumes without a gap:

        curl -N 'http://127.0.0.1:2181/v1/watch/app?recursive&initial&data'

    **Access.** A node is *open*, and then who shows no credential may read and write everything, or *closed*. A
    credential is a *token*: `Authorization: Bearer TOKEN`, or `curl -u NAME:TOKEN`. It belongs to a *user*,
    whose *grants* say for whole subtrees what he may: `none`, `read`, `write` or `admin`. `x-needs` of an operation
    says what it takes: `read` or `write` at the znode's path (that of an ancestor for each one that `parents` makes, of a multi each
    operation by itself); `user`, to be one, and then it shows what he may see; `writer`, `write` anywhere; `admin`, on `/`;
    `operator`, the same or no credential at an open node; `anybody`; `nothing`, and then no credential is
    looked at. Without a credential a refusal is `401 unauthenticated`, else `403 no-auth`; it comes before anything is
    looked at, so it does not tell what exists. What one may not read stands in lists as `denied`, and is left out of
    streams.

        curl -u "root:$(sudo curlewd token)" -X PUT -d '{"grants":{"/web":"write"}}' http://127.0.0.1:2181/v1/users/web

    **Browsers.** Pages of an origin that the operator named (`--cors-origin`) may read the replies
    (CORS) and write. A mutation whose `Origin` is neither the server's own nor one that the operator
    named is `403 cross-origin`. Of an open node `Host` must be an IP address, `localhost`, or a name that it
    knows as its own or that the operator allowed; else `421 misdirected`.

    Ignore members of replies that you do not know. The meaning of one that exists never changes.
servers:
  - url: http://127.0.0.1:2181
    description: A node on this machine, with its default address
security:
  - {}
  - bearer: []
  - basic: []
tags:
  - name: znodes
    description: Read and change single znodes and subtrees.
  - name: multi
    description: Several operations as one transaction.
  - name: watching
    description: Streams of changes. (Long polls are GETs of znodes with `wait`.)
  - name: locks
    description: Locks, elections, semaphores and groups that last as long as a connection.
  - name: sessions
    description: Who is there, and what goes when they are gone.
  - name: access
    description: Who may what.
  - name: cluster
    description: What the nodes of the cluster are doing.
  - name: service
    description: Health, this document, explanations of errors.

paths:
  /:
    get:
      operationId: root_get
      x-needs: nothing
      tags: [service]
      summary: What this is and where to go from here
      responses:
        '200':
          description: The service and its resources.
          headers: &service_headers
            X-Zxid: {$ref: '#/components/headers/X-Zxid'}
            X-Node: {$ref: '#/components/headers/X-Node'}
            X-Request-Id: {$ref: '#/components/headers/X-Request-Id'}
            Server-Timing: {$ref: '#/components/headers/Server-Timing'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Root'}
            text/html:
              schema: {type: string, description: 'The same for people, when `Accept` prefers it and there is no console.'}
        '302':
          description: A browser, which prefers HTML, is led to the console.
          headers: &redirect_headers
            X-Zxid: {$ref: '#/components/headers/X-Zxid'}
            X-Node: {$ref: '#/components/headers/X-Node'}
            X-Request-Id: {$ref: '#/components/headers/X-Request-Id'}
            Server-Timing: {$ref: '#/components/headers/Server-Timing'}
            Location: {description: Relative to the URL of the request., schema: {type: string, const: console/}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '408': {$ref: '#/components/responses/RequestTimeout'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '421': {$ref: '#/components/responses/Misdirected'}
        '429': {$ref: '#/components/responses/TooManyRequests'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '503': {$ref: '#/components/responses/Unavailable'}

  /livez:
    get:
      operationId: livez_get
      x-needs: nothing
      tags: [service]
      summary: Whether the process is alive
      description: |
        200 as long as the process can answer, also while the node is out of touch with its cluster.
        A supervisor restarts the process when this fails.
      responses:
        '200':
          description: Alive.
          headers: *service_headers
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Health'}
              example: {status: ok}
        '400': {$ref: '#/components/responses/BadRequest'}
        '408': {$ref: '#/components/responses/RequestTimeout'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '421': {$ref: '#/components/responses/Misdirected'}
        '429': {$ref: '#/components/responses/TooManyRequests'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '503': {$ref: '#/components/responses/Unavailable'}

  /readyz:
    get:
      operationId: readyz_get
      x-needs: nothing
      tags: [service]
      summary: Whether the node serves requests
      description: |
        200 while the node hears of a leader that serves, and is not far behind it; 503 while there is
        no leader (`no-leader`), while it starts, catches up or its leader is silent (`starting`), and while it
        shuts down (`draining`). A load balancer sends requests where this is 200. A node whose disk is
        nearly full is ready: it answers reads, and writes with 507.
      parameters:
        - name: verbose
          in: query
          description: Changes nothing; the reason why the node does not serve is always told.
          allowEmptyValue: true
          schema: {$ref: '#/components/schemas/Flag'}
      responses:
        '200':
          description: Ready.
          headers: *service_headers
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Health'}
              example: {status: ok}
        '400': {$ref: '#/components/responses/BadRequest'}
        '408': {$ref: '#/components/responses/RequestTimeout'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '421': {$ref: '#/components/responses/Misdirected'}
        '429': {$ref: '#/components/responses/TooManyRequests'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '503': {$ref: '#/components/responses/Unavailable'}

  /metrics:
    get:
      operationId: metrics_get
      x-needs: user
      tags: [service]
      summary: The node's metrics, for Prometheus
      description: |
        Text in Prometheus' exposition format 0.0.4. Every name, with its meaning, is in the text itself and
        in docs/monitoring. Labels come from small fixed sets: never a path, a session or an address.
      responses:
        '200':
          description: All metrics.
          headers: *service_headers
          content:
            text/plain:
              schema: {type: string}
              example: |
                # HELP curlew_has_leader Whether this node knows a leader.
                # TYPE curlew_has_leader gauge
                curlew_has_leader 1
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '408': {$ref: '#/components/responses/RequestTimeout'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '421': {$ref: '#/components/responses/Misdirected'}
        '429': {$ref: '#/components/responses/TooManyRequests'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '503': {$ref: '#/components/responses/Unavailable'}

  /openapi.yaml:
    get:
      operationId: openapi_get
      x-needs: nothing
      tags: [service]
      summary: This document
      responses:
        '200':
          description: The contract of exactly this build. A browser gets it as text, which it shows.
          headers: *service_headers
          content:
            application/yaml:
              schema: {type: string}
            text/plain:
              schema: {type: string}
        '400': {$ref: '#/components/responses/BadRequest'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '408': {$ref: '#/components/responses/RequestTimeout'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '421': {$ref: '#/components/responses/Misdirected'}
        '429': {$ref: '#/components/responses/TooManyRequests'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '503': {$ref: '#/components/responses/Unavailable'}

  /console:
    get:
      operationId: console_get
      x-needs: nothing
      tags: [service]
      summary: The way to the console
      responses:
        '302':
          description: It is at `/console/`.
          headers: *redirect_headers
        '400': {$ref: '#/components/responses/BadRequest'}
        '404': {$ref: '#/components/responses/NotFound'}
        '408': {$ref: '#/components/responses/RequestTimeout'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '421': {$ref: '#/components/responses/Misdirected'}
        '429': {$ref: '#/components/responses/TooManyRequests'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '503': {$ref: '#/components/responses/Unavailable'}

  /console/:
    get:
      operationId: console_page_get
      x-needs: nothing
      tags: [service]
      summary: The console, for people
      description: |
        Pages that show the tree and the cluster, and change znodes, through this very API. 404 where the node was
        started with `--console off`.
      responses:
        '200':
          description: The page.
          headers: &console_headers
            X-Zxid: {$ref: '#/components/headers/X-Zxid'}
            X-Node: {$ref: '#/components/headers/X-Node'}
            X-Request-Id: {$ref: '#/components/headers/X-Request-Id'}
            Server-Timing: {$ref: '#/components/headers/Server-Timing'}
            ETag: {$ref: '#/components/headers/ETag'}
            Cache-Control: {$ref: '#/components/headers/Cache-Control'}
            Content-Security-Policy: {description: 'What the pages may do: nothing but talk to this node.', schema: {type: string}}
          content:
            text/html:
              schema: {type: string}
        '304':
          description: The console is still the one whose entity tag is in `If-None-Match`.
          headers: *console_headers
        '400': {$ref: '#/components/responses/BadRequest'}
        '404': {$ref: '#/components/responses/NotFound'}
        '408': {$ref: '#/components/responses/RequestTimeout'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '421': {$ref: '#/components/responses/Misdirected'}
        '429': {$ref: '#/components/responses/TooManyRequests'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '503': {$ref: '#/components/responses/Unavailable'}

  /console/{file}:
    get:
      operationId: console_file_get
      x-needs: nothing
      tags: [service]
      summary: A part of the console
      parameters:
        - name: file
          in: path
          required: true
          description: A style, a script or a picture that the page names.
          schema: {type: string}
          example: style.css
      responses:
        '200':
          description: The file.
          headers: *console_headers
          content:
            text/html:
              schema: {type: string}
            text/css:
              schema: {type: string}
            text/javascript:
              schema: {type: string}
            image/svg+xml:
              schema: {type: string}
        '304':
          description: The console is still the one whose entity tag is in `If-None-Match`.
          headers: *console_headers
        '400': {$ref: '#/components/responses/BadRequest'}
        '404': {$ref: '#/components/responses/NotFound'}
        '408': {$ref: '#/components/responses/RequestTimeout'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '421': {$ref: '#/components/responses/Misdirected'}
        '429': {$ref: '#/components/responses/TooManyRequests'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '503': {$ref: '#/components/responses/Unavailable'}

  /problems/{slug}:
    get:
      operationId: problem_get
      x-needs: nothing
      tags: [service]
      summary: What an error means
      description: The `type` of every problem is the address of such a page.
      parameters:
        - name: slug
          in: path
          required: true
          description: The last part of a problem's `type`.
          schema: {type: string}
          example: bad-version
      responses:
        '200':
          description: The row of the error table.
          headers: *service_headers
          content:
            application/json:
              schema: {$ref: '#/components/schemas/ProblemKind'}
              example:
                type: /problems/bad-version
                title: The znode is at another version
                status: 412
                code: BADVERSION
                outcome: not_applied
                retryable: false
        '400': {$ref: '#/components/responses/BadRequest'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '408': {$ref: '#/components/responses/RequestTimeout'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '421': {$ref: '#/components/responses/Misdirected'}
        '429': {$ref: '#/components/responses/TooManyRequests'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '503': {$ref: '#/components/responses/Unavailable'}

  /v1/cluster:
    get:
      operationId: cluster_get
      x-needs: user
      tags: [cluster]
      summary: The cluster as this node sees it
      description: |
        Answered at once, whatever the state of the cluster. What is said of other members is what they
        last told this node, several times a second while they are connected; two nodes may say
        different things.
      responses:
        '200':
          description: The node, its leader and the members.
          headers: &v1_headers
            X-Zxid: {$ref: '#/components/headers/X-Zxid'}
            X-Node: {$ref: '#/components/headers/X-Node'}
            X-Request-Id: {$ref: '#/components/headers/X-Request-Id'}
            Server-Timing: {$ref: '#/components/headers/Server-Timing'}
            Cache-Control: {$ref: '#/components/headers/Cache-Control'}
            Vary: {$ref: '#/components/headers/Vary'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Cluster'}
              example:
                cluster_id: 8f1c2a5be7d04b6f9a3e5c7d9b1f3a5c
                node: 1
                leader: 2
                ballot: '3.2'
                config_epoch: 1
                zxid: 52
                voters: 3
                tolerates: 0
                members:
                  - {id: 1, role: follower, client: 'http://10.0.0.1:2181', peer: 'a.example:2190', version: '@VERSION@', ready: true, reason: null, replaced_in_ms: null, zxid: 52, lag_zxids: 0, rtt_ms: null, disk_full: false, disk_free_bytes: 61203283968, access: closed}
                  - {id: 2, role: leader, client: 'http://10.0.0.2:2181', peer: 'b.example:2190', version: '@VERSION@', ready: true, reason: null, replaced_in_ms: null, zxid: 52, lag_zxids: 0, rtt_ms: 0.412, disk_full: false, disk_free_bytes: 58310545408, access: closed}
                  - {id: 3, role: follower, client: 'http://10.0.0.3:2181', peer: 'c.example:2190', version: '@VERSION@', ready: false, reason: node 1 has heard nothing of it for 12 s, replaced_in_ms: 588000, zxid: 40, lag_zxids: 12, rtt_ms: 0.398, disk_full: false, disk_free_bytes: 60129542144, access: closed}
                warnings: []
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '408': {$ref: '#/components/responses/RequestTimeout'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '421': {$ref: '#/components/responses/Misdirected'}
        '429': {$ref: '#/components/responses/TooManyRequests'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}

  /v1/cluster/leader:
    parameters:
      - $ref: '#/components/parameters/CurlewSession'
      - $ref: '#/components/parameters/Prefer'
    put:
      operationId: leader_put
      x-needs: operator
      tags: [cluster]
      summary: Hand leadership over
      description: |
        To the voter with this number, which any node can be asked for. It is answered when that one leads, within
        milliseconds as a rule; no request fails meanwhile. Harmless to repeat. Nothing keeps the leadership there:
        when the node ends or hangs, another one takes over.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/Leader'}
            example: {id: 2}
      responses:
        '200':
          description: It leads.
          headers:
            X-Zxid: {$ref: '#/components/headers/X-Zxid'}
            X-Node: {$ref: '#/components/headers/X-Node'}
            X-Request-Id: {$ref: '#/components/headers/X-Request-Id'}
            Server-Timing: {$ref: '#/components/headers/Server-Timing'}
            Cache-Control: {$ref: '#/components/headers/Cache-Control'}
            Vary: {$ref: '#/components/headers/Vary'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Leader'}
              example: {id: 2}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '408': {$ref: '#/components/responses/RequestTimeout'}
        '409': {$ref: '#/components/responses/Conflict'}
        '410': {$ref: '#/components/responses/Gone'}
        '413': {$ref: '#/components/responses/BodyTooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '415': {$ref: '#/components/responses/UnsupportedEncoding'}
        '421': {$ref: '#/components/responses/Misdirected'}
        '429': {$ref: '#/components/responses/TooManyRequests'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}

  /v1/cluster/members:
    parameters:
      - $ref: '#/components/parameters/CurlewSession'
      - $ref: '#/components/parameters/Prefer'
    get:
      operationId: members_get
      x-needs: operator
      tags: [cluster]
      summary: Who belongs to the cluster, and who is invited
      description: |
        Voters decide together what is written; spares are told, and serve clients like any node. This is
        what the cluster has agreed on, so it needs a quorum; `/v1/cluster` answers without one.
      parameters:
        - $ref: '#/components/parameters/Consistency'
        - $ref: '#/components/parameters/MinZxid'
      responses:
        '200':
          description: The members in ascending order of their numbers.
          headers: &members_headers
            X-Zxid: {$ref: '#/components/headers/X-Zxid'}
            X-Node: {$ref: '#/components/headers/X-Node'}
            X-Request-Id: {$ref: '#/components/headers/X-Request-Id'}
            Server-Timing: {$ref: '#/components/headers/Server-Timing'}
            Cache-Control: {$ref: '#/components/headers/Cache-Control'}
            Vary: {$ref: '#/components/headers/Vary'}
            X-Staleness-Ms: {$ref: '#/components/headers/X-Staleness-Ms'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Members'}
              example:
                members:
                  - {id: 1, peer: 'a.example:2190', role: voter, wanted: as-needed, state: voting, lag_zxids: 0, waiting_for: null}
                  - {id: 8, peer: 'd.example:2190', role: spare, wanted: as-needed, state: catching-up, lag_zxids: 81200, waiting_for: 'the node is catching up: 81200 slots behind the leader'}
                invited:
                  - {peer: 'e.example:2190', until: 1763803600000}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '408': {$ref: '#/components/responses/RequestTimeout'}
        '410': {$ref: '#/components/responses/Gone'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '421': {$ref: '#/components/responses/Misdirected'}
        '429': {$ref: '#/components/responses/TooManyRequests'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
    post:
      operationId: members_post
      x-needs: operator
      tags: [cluster]
      summary: Invite a node
      description: |
        A blank node with this `--peer-address` may join within an hour, as a spare. Where the nodes have a
        secret or certificates, or their `--peers` names it, nobody needs an invitation. A node without an address for others
        is a cluster of one that nobody can join: `409 no-peer-address`. The address of a member that is ready is `409 member-exists`.
      parameters:
        - $ref: '#/components/parameters/IdempotencyKey'
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/Invitation'}
            example: {peer: d.example}
      responses:
        '201':
          description: It is invited.
          headers: &write_headers
            X-Zxid: {$ref: '#/components/headers/X-Zxid'}
            X-Node: {$ref: '#/components/headers/X-Node'}
            X-Request-Id: {$ref: '#/components/headers/X-Request-Id'}
            Server-Timing: {$ref: '#/components/headers/Server-Timing'}
            Cache-Control: {$ref: '#/components/headers/Cache-Control'}
            Vary: {$ref: '#/components/headers/Vary'}
            Idempotency-Replayed: {$ref: '#/components/headers/Idempotency-Replayed'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Invited'}
              example: {peer: 'd.example:2190', valid_ms: 3600000}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '408': {$ref: '#/components/responses/RequestTimeout'}
        '409': {$ref: '#/components/responses/Conflict'}
        '410': {$ref: '#/components/responses/Gone'}
        '413': {$ref: '#/components/responses/BodyTooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '415': {$ref: '#/components/responses/UnsupportedEncoding'}
        '421': {$ref: '#/components/responses/Misdirected'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        '429': {$ref: '#/components/responses/TooManyRequests'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
        '507': {$ref: '#/components/responses/DiskFull'}

  /v1/cluster/members/{name}:
    parameters:
      - name: name
        in: path
        required: true
        description: |
          `n` and the number of a member, which no other one ever gets; or the name of its host, if no other
          member is there.
        schema: {type: string, minLength: 1}
        example: n8
      - $ref: '#/components/parameters/CurlewSession'
      - $ref: '#/components/parameters/Prefer'
    get:
      operationId: member_get
      x-needs: operator
      tags: [cluster]
      summary: One member
      parameters:
        - $ref: '#/components/parameters/Consistency'
        - $ref: '#/components/parameters/MinZxid'
      responses:
        '200':
          description: The member.
          headers: *members_headers
          content:
            application/json:
              schema: {$ref: '#/components/schemas/MemberRow'}
              example: {id: 8, peer: 'd.example:2190', role: spare, wanted: as-needed, state: level, lag_zxids: 0, waiting_for: null}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '408': {$ref: '#/components/responses/RequestTimeout'}
        '410': {$ref: '#/components/responses/Gone'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '421': {$ref: '#/components/responses/Misdirected'}
        '429': {$ref: '#/components/responses/TooManyRequests'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
    put:
      operationId: member_put
      x-needs: operator
      tags: [cluster]
      summary: Whether a member is to vote
      description: |
        `as-needed`, as everybody begins: two spares become voters together, and one takes the place of a
        voter that is lost. `voter`: it votes as soon as it has kept up for some seconds, also if that makes
        the number of voters even. `spare`: it does not vote. The leader brings it about; `GET` tells when.
      parameters:
        - $ref: '#/components/parameters/IdempotencyKey'
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/MemberWish'}
            example: {role: spare}
      responses:
        '200':
          description: It is noted.
          headers: *write_headers
          content:
            application/json:
              schema: {$ref: '#/components/schemas/MemberWished'}
              example: {id: 8, wanted: spare}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '408': {$ref: '#/components/responses/RequestTimeout'}
        '409': {$ref: '#/components/responses/Conflict'}
        '410': {$ref: '#/components/responses/Gone'}
        '413': {$ref: '#/components/responses/BodyTooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '415': {$ref: '#/components/responses/UnsupportedEncoding'}
        '421': {$ref: '#/components/responses/Misdirected'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        '429': {$ref: '#/components/responses/TooManyRequests'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
        '507': {$ref: '#/components/responses/DiskFull'}
    delete:
      operationId: member_delete
      x-needs: operator
      tags: [cluster]
      summary: A member leaves for good
      description: |
        Whether it runs or not. A voter leaves as soon as the others do without it, which takes a moment;
        a spare that has kept up takes its place. Nothing that it still says counts from then on, and it is
        not let in again: stop it.
      parameters:
        - $ref: '#/components/parameters/IdempotencyKey'
      responses:
        '202':
          description: It is a voter and will leave. `GET` answers 404 when it has.
          headers: *write_headers
        '204':
          description: It has left.
          headers: *write_headers
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '408': {$ref: '#/components/responses/RequestTimeout'}
        '409': {$ref: '#/components/responses/Conflict'}
        '410': {$ref: '#/components/responses/Gone'}
        '413': {$ref: '#/components/responses/BodyTooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '415': {$ref: '#/components/responses/UnsupportedEncoding'}
        '421': {$ref: '#/components/responses/Misdirected'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        '429': {$ref: '#/components/responses/TooManyRequests'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
        '507': {$ref: '#/components/responses/DiskFull'}

  /v1/snapshot:
    get:
      operationId: snapshot_get
      x-needs: operator
      tags: [cluster]
      summary: A backup of everything
      description: |
        The whole state as one file, which `curlewd check` verifies and `curlewd restore` makes a new
        cluster of. It holds every write that was acknowledged before the request, whichever node is
        asked; with `consistency=local` what this node has, also without a quorum. The reply begins
        when the file is written.

        A download that broke off goes on with `Range`, together with the `ETag` in `If-Range`: parts of
        two backups fit only by accident. The file is kept until two newer ones were made. One is lent at
        a time, for an hour at most: who asks while an older one is read waits for as long as `Prefer` says, and is
        then answered `503 overloaded`.
      parameters:
        - $ref: '#/components/parameters/Consistency'
        - name: Range
          in: header
          description: One range, `bytes=FROM-` or `bytes=FROM-TO`; of no effect without `If-Range`.
          schema: {type: string}
        - name: If-Range
          in: header
          description: The `ETag` of the reply that broke off. The whole of a new backup is sent when that one is gone.
          schema: {type: string}
        - $ref: '#/components/parameters/CurlewSession'
        - $ref: '#/components/parameters/Prefer'
      responses:
        '200':
          description: The file.
          headers: &snapshot_headers
            X-Zxid: {$ref: '#/components/headers/X-Zxid'}
            X-Node: {$ref: '#/components/headers/X-Node'}
            X-Request-Id: {$ref: '#/components/headers/X-Request-Id'}
            Server-Timing: {$ref: '#/components/headers/Server-Timing'}
            Cache-Control: {$ref: '#/components/headers/Cache-Control'}
            Vary: {$ref: '#/components/headers/Vary'}
            X-Staleness-Ms: {$ref: '#/components/headers/X-Staleness-Ms'}
            ETag:
              description: Names the file, for `If-Range`.
              schema: {type: string}
            Accept-Ranges:
              description: Ranges are served.
              schema: {type: string, const: bytes}
            Content-Disposition:
              description: A name for the file, with the zxid.
              schema: {type: string}
            X-Accel-Buffering:
              description: Tells nginx to pass on what comes.
              schema: {type: string, const: 'no'}
          content: &snapshot_content
            application/octet-stream:
              schema: {type: string, format: binary}
        '206':
          description: The part that was asked for.
          headers:
            Content-Range:
              description: Where it stands in the file.
              schema: {type: string}
            X-Zxid: {$ref: '#/components/headers/X-Zxid'}
            X-Node: {$ref: '#/components/headers/X-Node'}
            X-Request-Id: {$ref: '#/components/headers/X-Request-Id'}
            Server-Timing: {$ref: '#/components/headers/Server-Timing'}
            Cache-Control: {$ref: '#/components/headers/Cache-Control'}
            Vary: {$ref: '#/components/headers/Vary'}
            X-Staleness-Ms: {$ref: '#/components/headers/X-Staleness-Ms'}
            ETag:
              description: Names the file, for `If-Range`.
              schema: {type: string}
            Accept-Ranges:
              description: Ranges are served.
              schema: {type: string, const: bytes}
            Content-Disposition:
              description: A name for the file, with the zxid.
              schema: {type: string}
            X-Accel-Buffering:
              description: Tells nginx to pass on what comes.
              schema: {type: string, const: 'no'}
          content: *snapshot_content
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '408': {$ref: '#/components/responses/RequestTimeout'}
        '410': {$ref: '#/components/responses/Gone'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '421': {$ref: '#/components/responses/Misdirected'}
        '429': {$ref: '#/components/responses/TooManyRequests'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '507': {$ref: '#/components/responses/DiskFull'}

  /v1/multi:
    post:
      operationId: multi_post
      x-needs: user
      tags: [multi]
      summary: Execute several operations as one
      description: |
        Writes (`check`, `create`, `set`, `delete`) happen all or not at all, at one zxid; a later
        operation sees what the earlier ones did. When one fails, nothing happened: the reply has the
        status that the failed operation alone would have had, `failed_op` is its index, and
        `results` has a code for every operation: `OK` before it (rolled back), its own, and
        `RUNTIMEINCONSISTENCY` behind it (never tried).

        Reads (`get`, `children`) see one state, all at the same zxid. Reads and writes cannot be
        mixed.
      parameters:
        - $ref: '#/components/parameters/CurlewSession'
        - $ref: '#/components/parameters/CurlewLock'
        - $ref: '#/components/parameters/IdempotencyKey'
        - $ref: '#/components/parameters/Prefer'
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/MultiRequest'}
            examples:
              move:
                summary: Move a job from one queue to another, if nobody touched it
                value:
                  ops:
                    - {op: check, path: /workers/7, version: 3}
                    - {op: create, path: /done/job, data: result}
                    - {op: set, path: /count, data: '8', version: 7}
                    - {op: delete, path: /jobs/job}
              read:
                summary: Read two znodes at the same instant
                value:
                  ops:
                    - {op: get, path: /config}
                    - {op: children, path: /workers}
      responses:
        '200':
          description: All operations were executed.
          headers: *write_headers
          content:
            application/json:
              schema: {$ref: '#/components/schemas/MultiReply'}
              example:
                zxid: 9
                results:
                  - {op: check, path: /workers/7}
                  - {op: delete, path: /jobs/job}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '408': {$ref: '#/components/responses/RequestTimeout'}
        '409': {$ref: '#/components/responses/Conflict'}
        '410': {$ref: '#/components/responses/Gone'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        '413': {$ref: '#/components/responses/BodyTooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '415': {$ref: '#/components/responses/UnsupportedEncoding'}
        '421': {$ref: '#/components/responses/Misdirected'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        '429': {$ref: '#/components/responses/TooManyRequests'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
        '507': {$ref: '#/components/responses/DiskFull'}

  /v1/watch:
    get:
      operationId: watch_paths_get
      x-needs: read
      tags: [watching]
      summary: A stream of changes of several znodes
      description: As `watch_get`, for each `path`; the root without one.
      parameters:
        - name: path
          in: query
          description: A znode path; may be given up to 1,000 times.
          schema: {type: array, items: {type: string}}
          explode: true
        - $ref: '#/components/parameters/WatchRecursive'
        - $ref: '#/components/parameters/Initial'
        - $ref: '#/components/parameters/WithData'
        - $ref: '#/components/parameters/Since'
        - $ref: '#/components/parameters/Sample'
        - $ref: '#/components/parameters/LastEventId'
        - $ref: '#/components/parameters/AcceptStream'
        - $ref: '#/components/parameters/CurlewSession'
        - $ref: '#/components/parameters/Prefer'
      responses: &watch_responses
        '200':
          description: |
            The stream. It ends only when the server stops; connect again then, with the last `id`.
          headers:
            X-Zxid: {$ref: '#/components/headers/X-Zxid'}
            X-Node: {$ref: '#/components/headers/X-Node'}
            X-Request-Id: {$ref: '#/components/headers/X-Request-Id'}
            Server-Timing: {$ref: '#/components/headers/Server-Timing'}
            Cache-Control: {$ref: '#/components/headers/Cache-Control'}
            Vary: {$ref: '#/components/headers/Vary'}
          content:
            text/event-stream:
              schema:
                type: string
                description: '`event` is the kind, `data` one JSON object (schema Event), `id` the position.'
              example: |
                retry: 1200

                event: bookmark
                data: {"event":"bookmark","zxid":8}
                id: 8f1c2a5b.8

                event: deleted
                data: {"event":"deleted","path":"/a","zxid":9,"time":1763800000000,"stat":{"czxid":4}}
                id: 8f1c2a5b.9
            application/x-ndjson:
              schema: {$ref: '#/components/schemas/Event'}
              example: {event: bookmark, zxid: 8, id: 8f1c2a5b.8}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '408': {$ref: '#/components/responses/RequestTimeout'}
        '410': {$ref: '#/components/responses/Gone'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '421': {$ref: '#/components/responses/Misdirected'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '500': {$ref: '#/components/responses/Internal'}

  /v1/watch/{path}:
    parameters:
      - name: path
        in: path
        required: true
        description: The znode path without its first `/`, as for `/v1/znodes/{path}`.
        schema: {type: string}
        example: app/config
    get:
      operationId: watch_get
      x-needs: read
      tags: [watching]
      summary: A stream of changes of a znode or subtree
      description: |
        Server-Sent Events, or JSON lines. Kinds: `created`, `changed`, `deleted`; `children` (its
        list of children changed; not with `recursive`); `snapshot`; `bookmark`; `reset`; `skipped` (only with
        `sample`); `problem`.
        Ignore kinds that you do not know.

        Events come in the order of their zxids, those of one transaction together. An `id` stands on
        the last event of a transaction and on bookmarks: a connection that is cut inside a
        transaction gets it again as a whole, and nothing else twice. `since` or `Last-Event-ID`
        resumes without a gap on any node, with a `bookmark` that says where: who has applied a part of
        the next transaction already has the exact state when that has come again.

        The first event is a `bookmark`; with `initial` there is a `snapshot` of each znode before it.
        At a bookmark your picture is exactly the state at its zxid; drop what was not listed. One
        comes at least every 5 s while the node is in contact with a majority: no bookmark for 10 s
        means that the picture may be old.

        `reset` says that changes are missing (`reason`: `history`, they are too long ago; `cluster`,
        the position is not of this cluster; `future`, nobody has reached it; `access`, you may see other things than
        before): forget what you know; a snapshot follows. A slow reader gets one, too.

        A value above 64 KiB that was written again in the meantime, or that would take too much memory
        because too many readers are being sent such ones, is `"data_omitted":true`: GET it.

        An EventSource gives up for good on any status but 200, so what will pass (no leader, too many
        connections, a server that starts or stops) is none: the stream holds, with comments, or the
        connection ends without a reply. A credential, which an EventSource cannot send, is checked
        when the stream is opened.
      parameters:
        - $ref: '#/components/parameters/WatchRecursive'
        - $ref: '#/components/parameters/Initial'
        - $ref: '#/components/parameters/WithData'
        - $ref: '#/components/parameters/Since'
        - $ref: '#/components/parameters/Sample'
        - $ref: '#/components/parameters/LastEventId'
        - $ref: '#/components/parameters/AcceptStream'
        - $ref: '#/components/parameters/CurlewSession'
        - $ref: '#/components/parameters/Prefer'
      responses: *watch_responses

  /v1/locks:
    get:
      operationId: locks_get
      x-needs: user
      tags: [locks]
      summary: All locks that are held
      description: In the order of their tokens; each holder by himself. A page can be shorter than `limit`, also empty.
      parameters:
        - $ref: '#/components/parameters/Limit'
        - $ref: '#/components/parameters/Cursor'
        - $ref: '#/components/parameters/Consistency'
        - $ref: '#/components/parameters/MinZxid'
        - $ref: '#/components/parameters/Prefer'
      responses:
        '200':
          description: A page; there is more exactly when it has `next`.
          headers:
            X-Zxid: {$ref: '#/components/headers/X-Zxid'}
            X-Node: {$ref: '#/components/headers/X-Node'}
            X-Request-Id: {$ref: '#/components/headers/X-Request-Id'}
            Server-Timing: {$ref: '#/components/headers/Server-Timing'}
            Cache-Control: {$ref: '#/components/headers/Cache-Control'}
            Vary: {$ref: '#/components/headers/Vary'}
            X-Staleness-Ms: {$ref: '#/components/headers/X-Staleness-Ms'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/LocksPage'}
              example: {locks: [{path: /jobs/report, token: 52, value: n1, ctime: 1763800000000, waiting: 2}]}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '408': {$ref: '#/components/responses/RequestTimeout'}
        '410': {$ref: '#/components/responses/Gone'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '421': {$ref: '#/components/responses/Misdirected'}
        '429': {$ref: '#/components/responses/TooManyRequests'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/locks/{path}:
    parameters:
      - name: path
        in: path
        required: true
        description: The lock's name, which is the path of a znode without its first `/`.
        schema: {type: string}
        example: jobs/report
    get:
      operationId: lock_get
      x-needs: read
      tags: [locks]
      summary: Who holds a lock, and who waits for it
      description: |
        A lock that nobody holds is one, too. Holders and waiters are the children of the znode: those
        of ZooKeeper's libraries count as well, without a token. At most 1,000 of each are listed.
        With `wait` the reply comes as soon as somebody comes or goes, as for a znode's children.
      parameters:
        - name: raw
          in: query
          description: The holders' values alone, a line each.
          allowEmptyValue: true
          schema: {$ref: '#/components/schemas/Flag'}
        - name: token
          in: query
          description: Whether this place still exists, instead of all. `412 lock-lost` when it has ended.
          schema: {type: integer, minimum: 1}
        - $ref: '#/components/parameters/Wait'
        - $ref: '#/components/parameters/Since'
        - $ref: '#/components/parameters/Consistency'
        - $ref: '#/components/parameters/MinZxid'
        - $ref: '#/components/parameters/Prefer'
      responses:
        '200':
          description: The line; with `token` that place.
          headers:
            X-Zxid: {$ref: '#/components/headers/X-Zxid'}
            X-Node: {$ref: '#/components/headers/X-Node'}
            X-Request-Id: {$ref: '#/components/headers/X-Request-Id'}
            Server-Timing: {$ref: '#/components/headers/Server-Timing'}
            Cache-Control: {$ref: '#/components/headers/Cache-Control'}
            Vary: {$ref: '#/components/headers/Vary'}
            X-Staleness-Ms: {$ref: '#/components/headers/X-Staleness-Ms'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/LockReply'}
              example:
                path: /jobs/report
                held:
                  - token: 52
                    value: n1
                    ctime: 1763800000000
                    path: /jobs/report/__WRIT__0000000007latch-0000000007lock-0000000007__lock__0000000007
                waiting: []
            text/plain:
              schema: {type: string}
              example: n1
        '204':
          description: The wait has run out, and nothing has changed.
          headers:
            X-Zxid: {$ref: '#/components/headers/X-Zxid'}
            X-Node: {$ref: '#/components/headers/X-Node'}
            X-Request-Id: {$ref: '#/components/headers/X-Request-Id'}
            Server-Timing: {$ref: '#/components/headers/Server-Timing'}
            Cache-Control: {$ref: '#/components/headers/Cache-Control'}
            Vary: {$ref: '#/components/headers/Vary'}
            X-Staleness-Ms: {$ref: '#/components/headers/X-Staleness-Ms'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '408': {$ref: '#/components/responses/RequestTimeout'}
        '410': {$ref: '#/components/responses/Gone'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '421': {$ref: '#/components/responses/Misdirected'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        '429': {$ref: '#/components/responses/TooManyRequests'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
    post:
      operationId: lock_post
      x-needs: write
      tags: [locks]
      summary: Take a lock, or wait for it
      description: |
        Takes a place in the line, which lasts as long as this connection. The reply is made for `read` of
        a shell: spaces while it waits, then the place's *token* and a line end once the lock is held, then
        an empty line about every second.

            curl -fsNd "$(hostname)" "$api/locks/jobs/report?timeout=1h" | ( read -r token && ./report </dev/null; exit )

        The token is larger for each holder. It is written only after a majority has confirmed that the place
        still exists, and from then on the node cuts the connection when nobody confirms it for two thirds of
        `timeout`, before anybody else can hold. A connection that is cut leaves the place for `timeout`: the
        same request with the same `Idempotency-Key` goes on with it, at any node. The reply ends properly when
        the place has ended: there is nothing to come back to.

        `X-Zxid` is the number of the place from the beginning. Who no longer wants to wait gives it back with that, as
        the holder does: `DELETE ?token=`. It says nothing of who holds.

        Events instead of text: `waiting`, `held`, `lost` with a `reason`: `freed` (by DELETE, or its znode was
        deleted), `expired`, `replaced` (another connection came with the same key).
      parameters:
        - name: shared
          in: query
          description: A reader, who holds together with other readers. Who comes behind a waiting writer waits.
          allowEmptyValue: true
          schema: {$ref: '#/components/schemas/Flag'}
        - name: slots
          in: query
          description: |
            A semaphore: so many hold together. All in one line must say the same number, else
            `409 lock-differs`.
          schema: {type: integer, minimum: 1, maximum: 1000}
        - name: wait
          in: query
          description: |
            No longer than that, then the stream ends without a line. `0s`: at once or `409 lock-held`, and
            nothing was queued. Without it the place waits for ever.
          schema: {type: string, pattern: '^[0-9]+(ms|s|m|h)$'}
          example: 30s
        - name: timeout
          in: query
          description: |
            What a place outlives: a silent network, a node that restarts. From 500ms to 24h. Until its token is told it
            is 10s at most.
          schema: {type: string, pattern: '^[0-9]+(ms|s|m|h)$'}
          example: 1h
        - name: grace
          in: query
          description: |
            How long the client may be away after it has closed the connection. 0 without it, 3s with an
            `Idempotency-Key`, since it comes back then. Once it has renewed by PUT its `timeout` counts instead, whatever
            becomes of the connection; not with `0s`.
          schema: {type: string, pattern: '^[0-9]+(ms|s|m|h)$'}
          example: 3s
        - name: ttl
          in: query
          description: |
            For who cannot hold a connection: answered at once, and ended by time, DELETE or never renewed. A change
            of leader does not begin it anew. Not with `wait`, `timeout` and `grace`.
          schema: {type: string, pattern: '^[0-9]+(ms|s|m|h)$'}
          example: 50m
        - name: Accept
          in: header
          description: |
            `application/x-ndjson` or `text/event-stream` for events instead of text; with `ttl`
            `application/json`.
          schema: {type: string}
        - $ref: '#/components/parameters/IdempotencyKey'
        - $ref: '#/components/parameters/Prefer'
      requestBody:
        required: false
        description: What the place shows to others, one line of at most 4,096 bytes.
        content:
          '*/*':
            schema: {type: string}
            example: n1
      responses:
        '200':
          description: The place is taken. Without `ttl` the reply goes on.
          headers:
            X-Zxid: {$ref: '#/components/headers/X-Zxid'}
            X-Node: {$ref: '#/components/headers/X-Node'}
            X-Request-Id: {$ref: '#/components/headers/X-Request-Id'}
            Server-Timing: {$ref: '#/components/headers/Server-Timing'}
            Cache-Control: {$ref: '#/components/headers/Cache-Control'}
            Vary: {$ref: '#/components/headers/Vary'}
            Idempotency-Replayed: {$ref: '#/components/headers/Idempotency-Replayed'}
          content:
            text/plain:
              schema: {type: string}
              example: '52'
            application/json:
              schema: {$ref: '#/components/schemas/PlaceTaken'}
              example: {path: /jobs/report, token: 52, ttl_ms: 3000000}
            application/x-ndjson:
              schema: {$ref: '#/components/schemas/PlaceEvent'}
              example: {event: held, path: /jobs/report, zxid: 60, token: 52}
            text/event-stream:
              schema: {type: string, description: '`event` is the kind, `data` one JSON object (schema PlaceEvent).'}
        '204':
          description: The place of this `Idempotency-Key` has ended.
          headers:
            X-Zxid: {$ref: '#/components/headers/X-Zxid'}
            X-Node: {$ref: '#/components/headers/X-Node'}
            X-Request-Id: {$ref: '#/components/headers/X-Request-Id'}
            Server-Timing: {$ref: '#/components/headers/Server-Timing'}
            Cache-Control: {$ref: '#/components/headers/Cache-Control'}
            Vary: {$ref: '#/components/headers/Vary'}
            Idempotency-Replayed: {$ref: '#/components/headers/Idempotency-Replayed'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '408': {$ref: '#/components/responses/RequestTimeout'}
        '409': {$ref: '#/components/responses/Conflict'}
        '410': {$ref: '#/components/responses/Gone'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        '413': {$ref: '#/components/responses/BodyTooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '415': {$ref: '#/components/responses/UnsupportedEncoding'}
        '421': {$ref: '#/components/responses/Misdirected'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        '429': {$ref: '#/components/responses/TooManyRequests'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
        '507': {$ref: '#/components/responses/DiskFull'}
    put:
      operationId: lock_put
      x-needs: write
      tags: [locks]
      summary: Renew a place, or show another value
      description: |
        200 proves that the place has its full `timeout`, or `ttl`, from when this was sent. Who holds a connection
        needs it only for another value.
      parameters:
        - name: token
          in: query
          required: true
          description: The place.
          schema: {type: integer, minimum: 1}
        - $ref: '#/components/parameters/CurlewLock'
        - $ref: '#/components/parameters/IdempotencyKey'
        - $ref: '#/components/parameters/Prefer'
      requestBody:
        required: false
        description: Another value to show; nothing leaves the one it has.
        content:
          '*/*':
            schema: {type: string}
            example: n1
      responses:
        '200':
          description: The place.
          headers:
            X-Zxid: {$ref: '#/components/headers/X-Zxid'}
            X-Node: {$ref: '#/components/headers/X-Node'}
            X-Request-Id: {$ref: '#/components/headers/X-Request-Id'}
            Server-Timing: {$ref: '#/components/headers/Server-Timing'}
            Cache-Control: {$ref: '#/components/headers/Cache-Control'}
            Vary: {$ref: '#/components/headers/Vary'}
            Idempotency-Replayed: {$ref: '#/components/headers/Idempotency-Replayed'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Place'}
              example: {token: 52, value: n1, ctime: 1763800000000, path: /web/member-0000000003}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '408': {$ref: '#/components/responses/RequestTimeout'}
        '410': {$ref: '#/components/responses/Gone'}
        '411': {$ref: '#/components/responses/LengthRequired'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        '413': {$ref: '#/components/responses/BodyTooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '415': {$ref: '#/components/responses/UnsupportedEncoding'}
        '421': {$ref: '#/components/responses/Misdirected'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        '429': {$ref: '#/components/responses/TooManyRequests'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
        '507': {$ref: '#/components/responses/DiskFull'}
    delete:
      operationId: lock_delete
      x-needs: write
      tags: [locks]
      summary: Free a lock
      description: One's own, or one that is stuck; also a place that waits.
      parameters:
        - name: token
          in: query
          required: true
          description: The place that is to end.
          schema: {type: integer, minimum: 1}
        - $ref: '#/components/parameters/IdempotencyKey'
        - $ref: '#/components/parameters/Prefer'
      responses:
        '204':
          description: The place has ended.
          headers:
            X-Zxid: {$ref: '#/components/headers/X-Zxid'}
            X-Node: {$ref: '#/components/headers/X-Node'}
            X-Request-Id: {$ref: '#/components/headers/X-Request-Id'}
            Server-Timing: {$ref: '#/components/headers/Server-Timing'}
            Cache-Control: {$ref: '#/components/headers/Cache-Control'}
            Vary: {$ref: '#/components/headers/Vary'}
            Idempotency-Replayed: {$ref: '#/components/headers/Idempotency-Replayed'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '408': {$ref: '#/components/responses/RequestTimeout'}
        '410': {$ref: '#/components/responses/Gone'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '421': {$ref: '#/components/responses/Misdirected'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        '429': {$ref: '#/components/responses/TooManyRequests'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
  /v1/groups/{path}:
    parameters:
      - name: path
        in: path
        required: true
        description: The group's name, which is the path of a znode without its first `/`.
        schema: {type: string}
        example: web
    get:
      operationId: group_get
      x-needs: read
      tags: [locks]
      summary: Who is there, and at what address
      description: |
        All ephemeral children of the znode, so what ZooKeeper's libraries have registered is listed as well, and places with a
        `ttl`. With `wait` the reply comes as soon as somebody comes or goes.
      parameters:
        - name: view
          in: query
          description: |
            `prometheus`: a list for `http_sd_configs`. A value is `host:port`, or a JSON object with `address` (and `port`), whose
            other members that are texts or numbers become labels.
          schema: {type: string, enum: [members, prometheus], default: members}
        - name: raw
          in: query
          description: The values alone, a line each.
          allowEmptyValue: true
          schema: {$ref: '#/components/schemas/Flag'}
        - name: token
          in: query
          description: Whether this place still exists, instead of all. `412 lock-lost` when it has ended.
          schema: {type: integer, minimum: 1}
        - $ref: '#/components/parameters/Wait'
        - $ref: '#/components/parameters/Since'
        - $ref: '#/components/parameters/Consistency'
        - $ref: '#/components/parameters/MinZxid'
        - $ref: '#/components/parameters/Prefer'
      responses:
        '200':
          description: The members; with `token` that one.
          headers:
            X-Zxid: {$ref: '#/components/headers/X-Zxid'}
            X-Node: {$ref: '#/components/headers/X-Node'}
            X-Request-Id: {$ref: '#/components/headers/X-Request-Id'}
            Server-Timing: {$ref: '#/components/headers/Server-Timing'}
            Cache-Control: {$ref: '#/components/headers/Cache-Control'}
            Vary: {$ref: '#/components/headers/Vary'}
            X-Staleness-Ms: {$ref: '#/components/headers/X-Staleness-Ms'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/GroupReply'}
              examples:
                members:
                  value: {path: /web, members: [{token: 61, value: '10.0.0.7:8080', ctime: 1763800000000, path: /web/member-0000000003}]}
                prometheus:
                  value: [{targets: ['10.0.0.7:8080'], labels: {__meta_curlew_path: /web/member-0000000003, zone: a}}]
            text/plain:
              schema: {type: string}
              example: 10.0.0.7:8080
        '204':
          description: The wait has run out, and nothing has changed.
          headers:
            X-Zxid: {$ref: '#/components/headers/X-Zxid'}
            X-Node: {$ref: '#/components/headers/X-Node'}
            X-Request-Id: {$ref: '#/components/headers/X-Request-Id'}
            Server-Timing: {$ref: '#/components/headers/Server-Timing'}
            Cache-Control: {$ref: '#/components/headers/Cache-Control'}
            Vary: {$ref: '#/components/headers/Vary'}
            X-Staleness-Ms: {$ref: '#/components/headers/X-Staleness-Ms'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '408': {$ref: '#/components/responses/RequestTimeout'}
        '410': {$ref: '#/components/responses/Gone'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '421': {$ref: '#/components/responses/Misdirected'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        '429': {$ref: '#/components/responses/TooManyRequests'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
    post:
      operationId: group_post
      x-needs: write
      tags: [locks]
      summary: Belong to a group as long as this connection
      description: |
        As POST on a lock, but everybody holds: the token comes at once, then an empty line about every second.

            while :; do curl -fsSNd 10.0.0.7:8080 $api/groups/web; sleep 1; done >/dev/null & exec ./server
      parameters:
        - name: timeout
          in: query
          description: |
            What a place outlives: a silent network, a node that restarts. From 500ms to 24h, 10s without it.
          schema: {type: string, pattern: '^[0-9]+(ms|s|m|h)$'}
          example: 1h
        - name: grace
          in: query
          description: |
            How long the client may be away after it has closed the connection. 0 without it, 3s with an
            `Idempotency-Key`, since it comes back then. Once it has renewed by PUT its `timeout` counts instead, whatever
            becomes of the connection; not with `0s`.
          schema: {type: string, pattern: '^[0-9]+(ms|s|m|h)$'}
          example: 3s
        - name: ttl
          in: query
          description: |
            For who cannot hold a connection: answered at once, and ended by time, DELETE or never renewed. A change
            of leader does not begin it anew. Not with `wait`, `timeout` and `grace`.
          schema: {type: string, pattern: '^[0-9]+(ms|s|m|h)$'}
          example: 50m
        - name: Accept
          in: header
          description: |
            `application/x-ndjson` or `text/event-stream` for events instead of text; with `ttl`
            `application/json`.
          schema: {type: string}
        - $ref: '#/components/parameters/IdempotencyKey'
        - $ref: '#/components/parameters/Prefer'
      requestBody:
        required: false
        description: What is listed, one line of at most 4,096 bytes.
        content:
          '*/*':
            schema: {type: string}
            example: 10.0.0.7:8080
      responses:
        '200':
          description: The place is taken. Without `ttl` the reply goes on.
          headers:
            X-Zxid: {$ref: '#/components/headers/X-Zxid'}
            X-Node: {$ref: '#/components/headers/X-Node'}
            X-Request-Id: {$ref: '#/components/headers/X-Request-Id'}
            Server-Timing: {$ref: '#/components/headers/Server-Timing'}
            Cache-Control: {$ref: '#/components/headers/Cache-Control'}
            Vary: {$ref: '#/components/headers/Vary'}
            Idempotency-Replayed: {$ref: '#/components/headers/Idempotency-Replayed'}
          content:
            text/plain:
              schema: {type: string}
              example: '61'
            application/json:
              schema: {$ref: '#/components/schemas/PlaceTaken'}
              example: {path: /web, token: 61, ttl_ms: 15000}
            application/x-ndjson:
              schema: {$ref: '#/components/schemas/PlaceEvent'}
              example: {event: held, path: /web, zxid: 61, token: 61}
            text/event-stream:
              schema: {type: string, description: '`event` is the kind, `data` one JSON object (schema PlaceEvent).'}
        '204':
          description: The place of this `Idempotency-Key` has ended.
          headers:
            X-Zxid: {$ref: '#/components/headers/X-Zxid'}
            X-Node: {$ref: '#/components/headers/X-Node'}
            X-Request-Id: {$ref: '#/components/headers/X-Request-Id'}
            Server-Timing: {$ref: '#/components/headers/Server-Timing'}
            Cache-Control: {$ref: '#/components/headers/Cache-Control'}
            Vary: {$ref: '#/components/headers/Vary'}
            Idempotency-Replayed: {$ref: '#/components/headers/Idempotency-Replayed'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '408': {$ref: '#/components/responses/RequestTimeout'}
        '409': {$ref: '#/components/responses/Conflict'}
        '410': {$ref: '#/components/responses/Gone'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        '413': {$ref: '#/components/responses/BodyTooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '415': {$ref: '#/components/responses/UnsupportedEncoding'}
        '421': {$ref: '#/components/responses/Misdirected'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        '429': {$ref: '#/components/responses/TooManyRequests'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
        '507': {$ref: '#/components/responses/DiskFull'}
    put:
      operationId: group_put
      x-needs: write
      tags: [locks]
      summary: Renew a place, or show another value
      description: |
        200 proves that the place has its full `timeout`, or `ttl`, from when this was sent. Who holds a connection
        needs it only for another value.
      parameters:
        - name: token
          in: query
          required: true
          description: The place.
          schema: {type: integer, minimum: 1}
        - $ref: '#/components/parameters/CurlewLock'
        - $ref: '#/components/parameters/IdempotencyKey'
        - $ref: '#/components/parameters/Prefer'
      requestBody:
        required: false
        description: Another value to show; nothing leaves the one it has.
        content:
          '*/*':
            schema: {type: string}
            example: n1
      responses:
        '200':
          description: The place.
          headers:
            X-Zxid: {$ref: '#/components/headers/X-Zxid'}
            X-Node: {$ref: '#/components/headers/X-Node'}
            X-Request-Id: {$ref: '#/components/headers/X-Request-Id'}
            Server-Timing: {$ref: '#/components/headers/Server-Timing'}
            Cache-Control: {$ref: '#/components/headers/Cache-Control'}
            Vary: {$ref: '#/components/headers/Vary'}
            Idempotency-Replayed: {$ref: '#/components/headers/Idempotency-Replayed'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Place'}
              example: {token: 52, value: n1, ctime: 1763800000000, path: /web/member-0000000003}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '408': {$ref: '#/components/responses/RequestTimeout'}
        '410': {$ref: '#/components/responses/Gone'}
        '411': {$ref: '#/components/responses/LengthRequired'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        '413': {$ref: '#/components/responses/BodyTooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '415': {$ref: '#/components/responses/UnsupportedEncoding'}
        '421': {$ref: '#/components/responses/Misdirected'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        '429': {$ref: '#/components/responses/TooManyRequests'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
        '507': {$ref: '#/components/responses/DiskFull'}
    delete:
      operationId: group_delete
      x-needs: write
      tags: [locks]
      summary: End somebody's membership
      description: One's own, or one that is stuck.
      parameters:
        - name: token
          in: query
          required: true
          description: The place that is to end.
          schema: {type: integer, minimum: 1}
        - $ref: '#/components/parameters/IdempotencyKey'
        - $ref: '#/components/parameters/Prefer'
      responses:
        '204':
          description: The place has ended.
          headers:
            X-Zxid: {$ref: '#/components/headers/X-Zxid'}
            X-Node: {$ref: '#/components/headers/X-Node'}
            X-Request-Id: {$ref: '#/components/headers/X-Request-Id'}
            Server-Timing: {$ref: '#/components/headers/Server-Timing'}
            Cache-Control: {$ref: '#/components/headers/Cache-Control'}
            Vary: {$ref: '#/components/headers/Vary'}
            Idempotency-Replayed: {$ref: '#/components/headers/Idempotency-Replayed'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '408': {$ref: '#/components/responses/RequestTimeout'}
        '410': {$ref: '#/components/responses/Gone'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '421': {$ref: '#/components/responses/Misdirected'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        '429': {$ref: '#/components/responses/TooManyRequests'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
  /v1/history:
    get:
      operationId: root_history_get
      x-needs: read
      tags: [znodes]
      summary: What has changed
      description: As `history_get`, for the path `/`.
      parameters: &history_parameters
        - name: since
          in: query
          description: |
            Only changes behind this zxid or `id` of an event, or of this time, with its unit: `ms`, `s`, `m`, `h`.
          schema: {type: string, pattern: '^(([0-9a-f]{8}\.)?[0-9]{1,16}|[0-9]{1,9}(ms|s|m|h))$'}
          example: 24h
        - $ref: '#/components/parameters/Limit'
        - $ref: '#/components/parameters/Cursor'
        - $ref: '#/components/parameters/Consistency'
        - $ref: '#/components/parameters/MinZxid'
        - $ref: '#/components/parameters/CurlewSession'
        - $ref: '#/components/parameters/Prefer'
      responses: &history_responses
        '200':
          description: A page, newest first; there is more exactly when it has `next`.
          headers:
            X-Zxid: {$ref: '#/components/headers/X-Zxid'}
            X-Node: {$ref: '#/components/headers/X-Node'}
            X-Request-Id: {$ref: '#/components/headers/X-Request-Id'}
            Server-Timing: {$ref: '#/components/headers/Server-Timing'}
            Cache-Control: {$ref: '#/components/headers/Cache-Control'}
            Vary: {$ref: '#/components/headers/Vary'}
            X-Staleness-Ms: {$ref: '#/components/headers/X-Staleness-Ms'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/HistoryPage'}
              example:
                path: /config
                from: 812
                kept: false
                changes:
                  - {zxid: 930, time: 1763800000000, user: ann, event: changed, path: /config/db, version: 7}
                complete: true
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '408': {$ref: '#/components/responses/RequestTimeout'}
        '410': {$ref: '#/components/responses/Gone'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '421': {$ref: '#/components/responses/Misdirected'}
        '429': {$ref: '#/components/responses/TooManyRequests'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}

  /v1/history/{path}:
    parameters:
      - name: path
        in: path
        required: true
        description: The znode path without its first `/`, as for `/v1/znodes/{path}`.
        schema: {type: string}
        example: config
    get:
      operationId: history_get
      x-needs: read
      tags: [znodes]
      summary: What has changed at and below a znode
      description: |
        Who changed what, and when, newest first; also of a znode that is gone. Where the history is kept (PUT) each change
        tells the value that it replaced. Elsewhere it reaches back as far as that of the watches, 100,000 zxids or 32 MiB of
        values. Behind `from` nothing is missing. Without `admin` on `/`, `from` is not before the last change of your user.
      parameters: *history_parameters
      responses: *history_responses
    put:
      operationId: history_put
      x-needs: operator
      tags: [znodes]
      summary: Keep what was there before each change
      description: |
        From now on the value that a change at or below the znode replaces is kept, which need not exist. So
        any moment behind `from` can be looked at (`at` of a GET) and gone back to. Of each history the last 10,000
        changes are kept, or 32 MiB; there can be 8, none inside another. Ephemeral znodes are not kept.
      parameters:
        - $ref: '#/components/parameters/CurlewSession'
        - $ref: '#/components/parameters/IdempotencyKey'
        - $ref: '#/components/parameters/Prefer'
      responses:
        '200':
          description: It was kept already.
          headers: *write_headers
          content: &kept_content
            application/json:
              schema: {$ref: '#/components/schemas/KeptHistory'}
              example: {path: /config, from: 812}
        '201':
          description: It is kept from now on.
          headers: *write_headers
          content: *kept_content
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '408': {$ref: '#/components/responses/RequestTimeout'}
        '409': {$ref: '#/components/responses/Conflict'}
        '410': {$ref: '#/components/responses/Gone'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        '413': {$ref: '#/components/responses/BodyTooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '415': {$ref: '#/components/responses/UnsupportedEncoding'}
        '421': {$ref: '#/components/responses/Misdirected'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        '429': {$ref: '#/components/responses/TooManyRequests'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
        '507': {$ref: '#/components/responses/DiskFull'}
    post:
      operationId: history_post
      x-needs: write
      tags: [znodes]
      summary: Go back to what was
      description: |
        Everything at and below the znode becomes what it was at `at`, in one transaction: what has gone comes back, what has
        come goes. The way back is kept, too, so it can be gone back on. Ephemeral znodes and locks stay, and so do the znodes
        above them; one at the path of an old znode is `409`, and nothing happens. A leaf that now ends in another way is deleted
        and created again. What comes back has the access list that it had; what is there keeps its own. More
        than one transaction can change is `422 too-many-nodes`: go back in parts.
      parameters:
        - name: at
          in: query
          required: true
          description: The zxid behind which everything is to be undone.
          schema: {type: integer, minimum: 0}
          example: 929
        - name: dry
          in: query
          description: Tells what would change, and changes nothing.
          allowEmptyValue: true
          schema: {$ref: '#/components/schemas/Flag'}
        - $ref: '#/components/parameters/CurlewSession'
        - $ref: '#/components/parameters/IdempotencyKey'
        - $ref: '#/components/parameters/Prefer'
      responses:
        '200':
          description: It is as it was, or with `dry` would be.
          headers: *write_headers
          content:
            application/json:
              schema: {$ref: '#/components/schemas/WentBack'}
              example: {zxid: 940, created: 1, changed: 2, deleted: 0}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '408': {$ref: '#/components/responses/RequestTimeout'}
        '409': {$ref: '#/components/responses/Conflict'}
        '410': {$ref: '#/components/responses/Gone'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        '413': {$ref: '#/components/responses/BodyTooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '415': {$ref: '#/components/responses/UnsupportedEncoding'}
        '421': {$ref: '#/components/responses/Misdirected'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        '429': {$ref: '#/components/responses/TooManyRequests'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
        '507': {$ref: '#/components/responses/DiskFull'}
    delete:
      operationId: history_delete
      x-needs: operator
      tags: [znodes]
      summary: Forget what was
      description: The history is kept no longer, and what was kept goes.
      parameters:
        - $ref: '#/components/parameters/CurlewSession'
        - $ref: '#/components/parameters/IdempotencyKey'
        - $ref: '#/components/parameters/Prefer'
      responses:
        '204':
          description: Forgotten.
          headers: *write_headers
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '408': {$ref: '#/components/responses/RequestTimeout'}
        '409': {$ref: '#/components/responses/Conflict'}
        '410': {$ref: '#/components/responses/Gone'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        '413': {$ref: '#/components/responses/BodyTooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '415': {$ref: '#/components/responses/UnsupportedEncoding'}
        '421': {$ref: '#/components/responses/Misdirected'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        '429': {$ref: '#/components/responses/TooManyRequests'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
        '507': {$ref: '#/components/responses/DiskFull'}

  /v1/sessions:
    get:
      operationId: sessions_get
      x-needs: user
      tags: [sessions]
      summary: List the sessions
      description: |
        In the order in which they were opened: who is there, from where, and what keeps each session.
        Only the credentials are secret. Who may not read `/` sees his own alone.
      parameters:
        - $ref: '#/components/parameters/Limit'
        - $ref: '#/components/parameters/Cursor'
        - $ref: '#/components/parameters/Consistency'
        - $ref: '#/components/parameters/MinZxid'
        - $ref: '#/components/parameters/CurlewSession'
        - $ref: '#/components/parameters/Prefer'
      responses:
        '200':
          description: A page; there is more exactly when it has `next`.
          headers: &session_headers
            X-Zxid: {$ref: '#/components/headers/X-Zxid'}
            X-Node: {$ref: '#/components/headers/X-Node'}
            X-Request-Id: {$ref: '#/components/headers/X-Request-Id'}
            Server-Timing: {$ref: '#/components/headers/Server-Timing'}
            Cache-Control: {$ref: '#/components/headers/Cache-Control'}
            Vary: {$ref: '#/components/headers/Vary'}
            X-Staleness-Ms: {$ref: '#/components/headers/X-Staleness-Ms'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/SessionsPage'}
              example:
                sessions:
                  - id: '0x1f'
                    name: etl-7
                    address: 10.2.0.14
                    bound: true
                    node: 2
                    timeout_ms: 10000
                    ctime: 1763800000000
                    ephemeral_count: 2
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '408': {$ref: '#/components/responses/RequestTimeout'}
        '410': {$ref: '#/components/responses/Gone'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '421': {$ref: '#/components/responses/Misdirected'}
        '429': {$ref: '#/components/responses/TooManyRequests'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
    post:
      operationId: sessions_post
      x-needs: writer
      tags: [sessions]
      summary: Open a session
      description: |
        The credential is the only proof of being the holder, and this is the only reply that has it.
        An Idempotency-Key is refused: who has lost the reply opens another session, and the first
        one ends by itself.
      parameters:
        - $ref: '#/components/parameters/CurlewSession'
        - $ref: '#/components/parameters/Prefer'
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/SessionRequest'}
            example: {timeout_ms: 10000, name: etl-7}
      responses:
        '201':
          description: The session was opened.
          headers:
            X-Zxid: {$ref: '#/components/headers/X-Zxid'}
            X-Node: {$ref: '#/components/headers/X-Node'}
            X-Request-Id: {$ref: '#/components/headers/X-Request-Id'}
            Server-Timing: {$ref: '#/components/headers/Server-Timing'}
            Cache-Control: {$ref: '#/components/headers/Cache-Control'}
            Vary: {$ref: '#/components/headers/Vary'}
            Location: {$ref: '#/components/headers/Location'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/SessionOpened'}
              example:
                id: '0x1f'
                credential: 0x1f.43332251a141ee1d4d65ebda60c73725
                timeout_ms: 10000
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '408': {$ref: '#/components/responses/RequestTimeout'}
        '410': {$ref: '#/components/responses/Gone'}
        '413': {$ref: '#/components/responses/BodyTooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '415': {$ref: '#/components/responses/UnsupportedEncoding'}
        '421': {$ref: '#/components/responses/Misdirected'}
        '429': {$ref: '#/components/responses/TooManyRequests'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
        '507': {$ref: '#/components/responses/DiskFull'}

  /v1/sessions/{id}:
    parameters:
      - name: id
        in: path
        required: true
        description: The session.
        schema: {$ref: '#/components/schemas/SessionId'}
        example: '0x1f'
      - $ref: '#/components/parameters/CurlewSession'
      - $ref: '#/components/parameters/Prefer'
    get:
      operationId: session_get
      x-needs: user
      tags: [sessions]
      summary: What the session owns
      description: |
        With the credential it is the holder who asks, and the session is renewed. Without one it is an
        operator, who finds out who holds a lock, and needs `read` on `/`; the credential of another session is refused.
      parameters:
        - $ref: '#/components/parameters/Limit'
        - $ref: '#/components/parameters/Cursor'
      responses:
        '200':
          description: |
            The session and a page of its ephemeral znodes, in the order of their creation; there is
            more exactly when it has `next`.
          headers: *session_headers
          content:
            application/json:
              schema: {$ref: '#/components/schemas/SessionOwned'}
              example:
                id: '0x1f'
                name: etl-7
                address: 10.2.0.14
                bound: true
                node: 2
                timeout_ms: 10000
                ctime: 1763800000000
                ephemeral_count: 2
                paths: [/members/a, /lock/0000000003]
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '408': {$ref: '#/components/responses/RequestTimeout'}
        '410': {$ref: '#/components/responses/Gone'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '421': {$ref: '#/components/responses/Misdirected'}
        '429': {$ref: '#/components/responses/TooManyRequests'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
    put:
      operationId: session_put
      x-needs: user
      tags: [sessions]
      summary: Renew the session, and know that it was renewed
      description: |
        200 says that the leader has heard of the session and that it still existed afterwards: it
        has its full timeout, counted from when this request was sent. Other requests renew too, but
        their replies do not say so.
      responses:
        '200':
          description: Renewed.
          headers: *session_headers
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Session'}
              example:
                id: '0x1f'
                name: etl-7
                address: 10.2.0.14
                bound: false
                node: null
                timeout_ms: 10000
                ctime: 1763800000000
                ephemeral_count: 2
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '408': {$ref: '#/components/responses/RequestTimeout'}
        '410': {$ref: '#/components/responses/Gone'}
        '413': {$ref: '#/components/responses/BodyTooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '415': {$ref: '#/components/responses/UnsupportedEncoding'}
        '421': {$ref: '#/components/responses/Misdirected'}
        '429': {$ref: '#/components/responses/TooManyRequests'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
    delete:
      operationId: session_delete
      x-needs: user
      tags: [sessions]
      summary: Close the session
      description: |
        It goes with all its ephemeral znodes, as one change of one zxid. Without a credential it is an
        operator (`admin` on `/`, or an open node) who ends it, to free what a client that hangs still holds: its next
        request is `410 session-expired`, its stream says `expired`, and what its program does until then is its own.
      parameters:
        - $ref: '#/components/parameters/IdempotencyKey'
      responses:
        '204':
          description: Closed.
          headers: *write_headers
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '408': {$ref: '#/components/responses/RequestTimeout'}
        '410': {$ref: '#/components/responses/Gone'}
        '413': {$ref: '#/components/responses/BodyTooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '415': {$ref: '#/components/responses/UnsupportedEncoding'}
        '421': {$ref: '#/components/responses/Misdirected'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        '429': {$ref: '#/components/responses/TooManyRequests'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
        '507': {$ref: '#/components/responses/DiskFull'}

  /v1/sessions/{id}/stream:
    parameters:
      - name: id
        in: path
        required: true
        description: The session.
        schema: {$ref: '#/components/schemas/SessionId'}
        example: '0x1f'
      - $ref: '#/components/parameters/CurlewSession'
      - $ref: '#/components/parameters/Prefer'
    get:
      operationId: session_stream_get
      x-needs: user
      tags: [sessions]
      summary: A session that lasts as long as this connection
      description: |
        Binds the session to the connection: it lives while the stream is open, without other
        renewals, and ends when the client leaves, in milliseconds instead of after the timeout. A
        client leaves by closing or resetting the connection or its half of it, which the kernel does
        for a process that dies.

        Events: `bound`, the first; `expired`, the session has ended (its timeout has passed, or
        somebody closed it); `replaced`, another stream of the session was opened, and what happens
        to this one matters no longer; `problem`. Behind the last three the stream ends. There are
        no ids: a stream that is opened again just binds again, on any node.

        Only a client that leaves ends the session. When the service ends the stream (it stops, or
        this node fails), or the network is silent, the timeout runs. The session is renewed while
        the client's host acknowledges the heartbeats, about one a second, whether or not the process
        reads them. Behind a proxy the client of the stream is the proxy.
      parameters:
        - name: grace
          in: query
          description: |
            How long to wait, after the client has left, for another stream of the session, before it
            ends. The timeout runs meanwhile. 0 without it. With a unit: `ms`, `s`, `m`, `h`.
          schema: {type: string, pattern: '^[0-9]+(ms|s|m|h)$'}
          example: 500ms
        - $ref: '#/components/parameters/AcceptStream'
      responses:
        '200':
          description: The session is bound.
          headers:
            X-Zxid: {$ref: '#/components/headers/X-Zxid'}
            X-Node: {$ref: '#/components/headers/X-Node'}
            X-Request-Id: {$ref: '#/components/headers/X-Request-Id'}
            Cache-Control: {$ref: '#/components/headers/Cache-Control'}
            Vary: {$ref: '#/components/headers/Vary'}
          content:
            text/event-stream:
              schema:
                type: string
                description: '`event` is the kind, `data` one JSON object (schema SessionEvent).'
              example: |
                retry: 1200

                event: bound
                data: {"event":"bound","zxid":8,"session":"0x1f","timeout_ms":10000,"grace_ms":0}

                : heartbeat

                event: expired
                data: {"event":"expired","zxid":9,"session":"0x1f"}
            application/x-ndjson:
              schema: {$ref: '#/components/schemas/SessionEvent'}
              example: {event: bound, zxid: 8, session: '0x1f', timeout_ms: 10000, grace_ms: 0}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '408': {$ref: '#/components/responses/RequestTimeout'}
        '410': {$ref: '#/components/responses/Gone'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '421': {$ref: '#/components/responses/Misdirected'}
        '429': {$ref: '#/components/responses/TooManyRequests'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
        '507': {$ref: '#/components/responses/DiskFull'}

  /v1/whoami:
    get:
      operationId: whoami_get
      x-needs: anybody
      tags: [access]
      summary: Who you are taken for, and what you may
      description: |
        Answers whoever shows no credential, too. With `path` it says what is allowed there and which
        grant decides it. `user` asks for somebody else, which needs `admin` on `/`.
      parameters:
        - name: path
          in: query
          description: The znode of which `may` and `because` tell.
          schema: {$ref: '#/components/schemas/Path'}
        - name: user
          in: query
          description: Somebody else, as he is with a token that has no grants of its own.
          schema: {$ref: '#/components/schemas/UserName'}
        - $ref: '#/components/parameters/Consistency'
        - $ref: '#/components/parameters/MinZxid'
        - $ref: '#/components/parameters/CurlewSession'
        - $ref: '#/components/parameters/Prefer'
      responses:
        '200':
          description: Who asks.
          headers: *session_headers
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Identity'}
              example: {user: web, grants: {/web: write}, token: '0x2f', access: closed, path: /web/a, may: write, because: /web, acl: cdrwa}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '408': {$ref: '#/components/responses/RequestTimeout'}
        '410': {$ref: '#/components/responses/Gone'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '421': {$ref: '#/components/responses/Misdirected'}
        '429': {$ref: '#/components/responses/TooManyRequests'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}

  /v1/acl:
    get:
      operationId: root_acl_get
      x-needs: read
      tags: [access]
      summary: The access list of the root znode
      description: As `acl_get`, for the path `/`.
      parameters: &acl_get_parameters
        - $ref: '#/components/parameters/Consistency'
        - $ref: '#/components/parameters/MinZxid'
        - $ref: '#/components/parameters/CurlewSession'
        - $ref: '#/components/parameters/Prefer'
      responses: &acl_get_responses
        '200':
          description: The list, and how often it was set.
          headers: *session_headers
          content: &acl_content
            application/json:
              schema: {$ref: '#/components/schemas/AclReply'}
              example: {path: /web/a, acl: ['sasl:web:cdrwa', 'world:anyone:r'], aversion: 1}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '408': {$ref: '#/components/responses/RequestTimeout'}
        '410': {$ref: '#/components/responses/Gone'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '421': {$ref: '#/components/responses/Misdirected'}
        '429': {$ref: '#/components/responses/TooManyRequests'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
    put:
      operationId: root_acl_put
      x-needs: write
      tags: [access]
      summary: Set the access list of the root znode
      description: As `acl_put`, for the path `/`.
      parameters: &acl_put_parameters
        - name: version
          in: query
          description: Only if the list is at this `aversion`.
          schema: {type: integer, minimum: -1, maximum: 2147483647}
        - $ref: '#/components/parameters/IdempotencyKey'
        - $ref: '#/components/parameters/CurlewSession'
        - $ref: '#/components/parameters/CurlewLock'
        - $ref: '#/components/parameters/Prefer'
      requestBody: &acl_body
        description: The whole list.
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/NewAcl'}
            example: {acl: ['sasl:web:cdrwa', 'world:anyone:r']}
      responses: &acl_put_responses
        '200':
          description: The list as it is kept.
          headers: *write_headers
          content: *acl_content
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '408': {$ref: '#/components/responses/RequestTimeout'}
        '410': {$ref: '#/components/responses/Gone'}
        '411': {$ref: '#/components/responses/LengthRequired'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        '413': {$ref: '#/components/responses/BodyTooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '415': {$ref: '#/components/responses/UnsupportedEncoding'}
        '421': {$ref: '#/components/responses/Misdirected'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        '429': {$ref: '#/components/responses/TooManyRequests'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
        '507': {$ref: '#/components/responses/DiskFull'}
  /v1/acl/{path}:
    parameters:
      - name: path
        in: path
        required: true
        description: The znode path without its first `/`, as for `/v1/znodes/{path}`.
        schema: {type: string}
        example: web/a
    get:
      operationId: acl_get
      x-needs: read
      tags: [access]
      summary: The access list of a znode
      description: |
        What ZooKeeper calls its ACL. It is for who may read the znode or set the list; who may not set it sees of a `digest`
        no more than the name.
      parameters: *acl_get_parameters
      responses: *acl_get_responses
    put:
      operationId: acl_put
      x-needs: write
      tags: [access]
      summary: Set the access list of a znode
      description: |
        Needs `a` in the list that it has, or a grant of `admin`. It counts from the reply on, also for what was there before:
        values, lists, streams and histories. It holds for this znode alone, not for those below it, and no watch tells of it.
      parameters: *acl_put_parameters
      requestBody: *acl_body
      responses: *acl_put_responses

  /v1/login:
    post:
      operationId: login_post
      x-needs: anybody
      tags: [access]
      summary: Let a browser keep a token
      description: |
        Sets a cookie with the token of `Authorization`, for twelve hours: pages of this origin then need no
        header, which EventSource cannot send. Scripts cannot read it. It counts for a change only with the `Origin` of the
        service itself or of one that the operator named, and for nothing that a page of another site asks. A 401 deletes it.
      responses: &login_responses
        '204':
          description: Done.
          headers:
            X-Zxid: {$ref: '#/components/headers/X-Zxid'}
            X-Node: {$ref: '#/components/headers/X-Node'}
            X-Request-Id: {$ref: '#/components/headers/X-Request-Id'}
            Set-Cookie:
              description: '`curlew_` and a part of the cluster''s id; with `__Host-` in front over TLS.'
              required: true
              schema: {type: string}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '408': {$ref: '#/components/responses/RequestTimeout'}
        '413': {$ref: '#/components/responses/BodyTooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '415': {$ref: '#/components/responses/UnsupportedEncoding'}
        '421': {$ref: '#/components/responses/Misdirected'}
        '429': {$ref: '#/components/responses/TooManyRequests'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
    delete:
      operationId: login_delete
      x-needs: anybody
      tags: [access]
      summary: Make the browser forget the token
      description: The token itself stays good; `DELETE /v1/tokens/{id}` ends it.
      responses: *login_responses

  /v1/users:
    get:
      operationId: users_get
      x-needs: admin
      tags: [access]
      summary: List the users
      parameters:
        - $ref: '#/components/parameters/Limit'
        - $ref: '#/components/parameters/Cursor'
        - $ref: '#/components/parameters/Consistency'
        - $ref: '#/components/parameters/MinZxid'
        - $ref: '#/components/parameters/CurlewSession'
        - $ref: '#/components/parameters/Prefer'
      responses:
        '200':
          description: A page, in the order of their names; there is more exactly when it has `next`.
          headers: *session_headers
          content:
            application/json:
              schema: {$ref: '#/components/schemas/UsersPage'}
              example:
                users:
                  - {user: web, grants: {/web: write}, ctime: 1763800000000, mtime: 1763800000000, tokens: 1}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '408': {$ref: '#/components/responses/RequestTimeout'}
        '410': {$ref: '#/components/responses/Gone'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '421': {$ref: '#/components/responses/Misdirected'}
        '429': {$ref: '#/components/responses/TooManyRequests'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}

  /v1/quotas:
    get:
      operationId: quotas_get
      x-needs: user
      tags: [access]
      summary: All quotas
      description: Those whose path one may read.
      parameters:
        - $ref: '#/components/parameters/Limit'
        - $ref: '#/components/parameters/Cursor'
        - $ref: '#/components/parameters/Consistency'
        - $ref: '#/components/parameters/MinZxid'
        - $ref: '#/components/parameters/CurlewSession'
        - $ref: '#/components/parameters/Prefer'
      responses:
        '200':
          description: A page, in the order of their paths; there is more exactly when it has `next`.
          headers: *session_headers
          content:
            application/json:
              schema: {$ref: '#/components/schemas/QuotasPage'}
              example:
                quotas:
                  - {path: /web, max_nodes: 10000, max_bytes: 50000000, nodes: 812, bytes: 91022, counting: false}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '408': {$ref: '#/components/responses/RequestTimeout'}
        '410': {$ref: '#/components/responses/Gone'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '421': {$ref: '#/components/responses/Misdirected'}
        '429': {$ref: '#/components/responses/TooManyRequests'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/quotas/{path}:
    parameters:
      - name: path
        in: path
        required: true
        description: The znode path without its first `/`, as for `/v1/znodes/{path}`.
        schema: {type: string}
        example: web
      - $ref: '#/components/parameters/CurlewSession'
      - $ref: '#/components/parameters/Prefer'
    get:
      operationId: quota_get
      x-needs: read
      tags: [access]
      summary: The quota that covers a path
      description: Its own, or that of the znode above it that has one. That needs `read` there, since it tells how much all have.
      parameters:
        - $ref: '#/components/parameters/Consistency'
        - $ref: '#/components/parameters/MinZxid'
      responses:
        '200':
          description: The quota, and how much there is.
          headers: *write_headers
          content: &quota_content
            application/json:
              schema: {$ref: '#/components/schemas/Quota'}
              example: {path: /web, max_nodes: 10000, max_bytes: 50000000, nodes: 812, bytes: 91022, counting: false}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '408': {$ref: '#/components/responses/RequestTimeout'}
        '410': {$ref: '#/components/responses/Gone'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '421': {$ref: '#/components/responses/Misdirected'}
        '429': {$ref: '#/components/responses/TooManyRequests'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
    put:
      operationId: quota_put
      x-needs: operator
      tags: [access]
      summary: Limit what there is at and below a znode
      description: |
        From now on what would make it more than that is `403 quota-exceeded`, whoever asks. What makes it less is never refused.
        The znode must exist, and counts itself; of bytes only values do. A large subtree is counted first, some seconds for a
        million znodes; until then nothing is refused. There can be 1,000 quotas, none on `/`, of `/zookeeper` or inside another.
      parameters:
        - $ref: '#/components/parameters/IdempotencyKey'
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/NewQuota'}
            example: {max_nodes: 10000, max_bytes: 50000000}
      responses:
        '200':
          description: The limits are others.
          headers: *write_headers
          content: *quota_content
        '201':
          description: There is a quota from now on.
          headers: *write_headers
          content: *quota_content
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '408': {$ref: '#/components/responses/RequestTimeout'}
        '409': {$ref: '#/components/responses/Conflict'}
        '410': {$ref: '#/components/responses/Gone'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        '413': {$ref: '#/components/responses/BodyTooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '415': {$ref: '#/components/responses/UnsupportedEncoding'}
        '421': {$ref: '#/components/responses/Misdirected'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        '429': {$ref: '#/components/responses/TooManyRequests'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
        '507': {$ref: '#/components/responses/DiskFull'}
    delete:
      operationId: quota_delete
      x-needs: operator
      tags: [access]
      summary: Lift a quota
      parameters:
        - $ref: '#/components/parameters/IdempotencyKey'
      responses:
        '204':
          description: It is lifted.
          headers: *write_headers
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '408': {$ref: '#/components/responses/RequestTimeout'}
        '409': {$ref: '#/components/responses/Conflict'}
        '410': {$ref: '#/components/responses/Gone'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        '413': {$ref: '#/components/responses/BodyTooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '415': {$ref: '#/components/responses/UnsupportedEncoding'}
        '421': {$ref: '#/components/responses/Misdirected'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        '429': {$ref: '#/components/responses/TooManyRequests'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
        '507': {$ref: '#/components/responses/DiskFull'}
  /v1/users/{name}:
    parameters:
      - name: name
        in: path
        required: true
        description: The user's name.
        schema: {$ref: '#/components/schemas/UserName'}
        example: web
      - $ref: '#/components/parameters/CurlewSession'
      - $ref: '#/components/parameters/Prefer'
    get:
      operationId: user_get
      x-needs: user
      tags: [access]
      summary: One user
      description: Everybody may read himself, others need `admin` on `/`.
      parameters:
        - $ref: '#/components/parameters/Consistency'
        - $ref: '#/components/parameters/MinZxid'
        - $ref: '#/components/parameters/IfNoneMatchRead'
      responses:
        '200':
          description: The user.
          headers: &user_headers
            X-Zxid: {$ref: '#/components/headers/X-Zxid'}
            X-Node: {$ref: '#/components/headers/X-Node'}
            X-Request-Id: {$ref: '#/components/headers/X-Request-Id'}
            Server-Timing: {$ref: '#/components/headers/Server-Timing'}
            Cache-Control: {$ref: '#/components/headers/Cache-Control'}
            Vary: {$ref: '#/components/headers/Vary'}
            ETag: {$ref: '#/components/headers/ETag'}
            X-Staleness-Ms: {$ref: '#/components/headers/X-Staleness-Ms'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/User'}
              example: {user: web, grants: {/web: write}, ctime: 1763800000000, mtime: 1763800000000, tokens: 1}
        '304':
          description: The entity tag in `If-None-Match` is still true.
          headers: *user_headers
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '408': {$ref: '#/components/responses/RequestTimeout'}
        '410': {$ref: '#/components/responses/Gone'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '421': {$ref: '#/components/responses/Misdirected'}
        '429': {$ref: '#/components/responses/TooManyRequests'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
    put:
      operationId: user_put
      x-needs: admin
      tags: [access]
      summary: Make or replace a user
      description: |
        The body is the whole user: a grant, certificate or limit that it lacks is taken away. A new one gets a token, which
        only this reply has; or the text of your own that the body gives, and then the request may be repeated. The user
        `anonymous` is who shows no credential to a closed node, and has no tokens. An Idempotency-Key is refused, as
        wherever a secret is answered.
      parameters:
        - $ref: '#/components/parameters/IfMatchUser'
        - $ref: '#/components/parameters/IfNoneMatchWrite'
      requestBody:
        description: What he may. Without `grants` it is nothing.
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/NewUser'}
            example: {grants: {/web: write, /shared: read}}
      responses:
        '200':
          description: He existed, and is now as the body says.
          headers: *user_headers
          content: &user_content
            application/json:
              schema: {$ref: '#/components/schemas/MadeUser'}
              example: {user: web, grants: {/web: write}, token: clw_5b0cd1a1f0c3d9e5a7b2c4d6e8f01234}
        '201':
          description: The user was made.
          headers: *user_headers
          content: *user_content
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '408': {$ref: '#/components/responses/RequestTimeout'}
        '409': {$ref: '#/components/responses/Conflict'}
        '410': {$ref: '#/components/responses/Gone'}
        '411': {$ref: '#/components/responses/LengthRequired'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        '413': {$ref: '#/components/responses/BodyTooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '415': {$ref: '#/components/responses/UnsupportedEncoding'}
        '421': {$ref: '#/components/responses/Misdirected'}
        '429': {$ref: '#/components/responses/TooManyRequests'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
        '507': {$ref: '#/components/responses/DiskFull'}
    delete:
      operationId: user_delete
      x-needs: admin
      tags: [access]
      summary: Delete a user
      description: |
        His tokens end at once: no write, no linearizable read and no event follows. His sessions end by
        their timeouts.
      parameters:
        - $ref: '#/components/parameters/IfMatchUser'
        - $ref: '#/components/parameters/IdempotencyKey'
      responses: &access_delete_responses
        '204':
          description: Deleted.
          headers: *write_headers
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '408': {$ref: '#/components/responses/RequestTimeout'}
        '410': {$ref: '#/components/responses/Gone'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        '413': {$ref: '#/components/responses/BodyTooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '415': {$ref: '#/components/responses/UnsupportedEncoding'}
        '421': {$ref: '#/components/responses/Misdirected'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        '429': {$ref: '#/components/responses/TooManyRequests'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
        '507': {$ref: '#/components/responses/DiskFull'}

  /v1/tokens:
    get:
      operationId: tokens_get
      x-needs: user
      tags: [access]
      summary: List a user's tokens
      description: All of them, without their texts, which the service does not have.
      parameters:
        - $ref: '#/components/parameters/WhoseTokens'
        - $ref: '#/components/parameters/Consistency'
        - $ref: '#/components/parameters/MinZxid'
        - $ref: '#/components/parameters/CurlewSession'
        - $ref: '#/components/parameters/Prefer'
      responses:
        '200':
          description: The tokens, in the order in which they were made.
          headers: *session_headers
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Tokens'}
              example:
                tokens:
                  - {id: '0x2f', user: web, label: '', ctime: 1763800000000, expires: null}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '408': {$ref: '#/components/responses/RequestTimeout'}
        '410': {$ref: '#/components/responses/Gone'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '421': {$ref: '#/components/responses/Misdirected'}
        '429': {$ref: '#/components/responses/TooManyRequests'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
    post:
      operationId: tokens_post
      x-needs: user
      tags: [access]
      summary: Make a token
      description: |
        For yourself, or with `admin` on `/` for anybody. Who has less than that makes tokens that end: no
        later than the one he used, and with it; they can do no more than that one, and make no others. So who
        has stolen a token leaves nothing behind.

        An Idempotency-Key is refused; with a `token` of your own the request may be repeated.
      parameters:
        - $ref: '#/components/parameters/CurlewSession'
        - $ref: '#/components/parameters/Prefer'
      requestBody:
        description: What the token is for.
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/NewToken'}
            example: {label: build 42, ttl_ms: 900000, grants: {/web/b42: write}}
      responses:
        '200':
          description: This text is that user's token already, and stays as it is. The reply tells how that is.
          headers: *v1_headers
          content: &token_content
            application/json:
              schema: {$ref: '#/components/schemas/MadeToken'}
              example:
                id: '0x30'
                token: clw_91aad1a1f0c3d9e5a7b2c4d6e8f01234
                user: web
                label: build 42
                expires: 1763800900000
                grants: {/web/b42: write}
        '201':
          description: The token was made.
          headers: *v1_headers
          content: *token_content
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '408': {$ref: '#/components/responses/RequestTimeout'}
        '409': {$ref: '#/components/responses/Conflict'}
        '410': {$ref: '#/components/responses/Gone'}
        '413': {$ref: '#/components/responses/BodyTooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '415': {$ref: '#/components/responses/UnsupportedEncoding'}
        '421': {$ref: '#/components/responses/Misdirected'}
        '429': {$ref: '#/components/responses/TooManyRequests'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
        '507': {$ref: '#/components/responses/DiskFull'}

  /v1/tokens/{id}:
    delete:
      operationId: token_delete
      x-needs: user
      tags: [access]
      summary: End a token
      description: |
        Behind the reply no write and no linearizable read with it succeeds anywhere, nor with those that were
        made with it. Streams that were opened with it end within seconds.
      parameters:
        - name: id
          in: path
          required: true
          description: The token; its text is not needed.
          schema: {$ref: '#/components/schemas/SessionId'}
          example: '0x2f'
        - $ref: '#/components/parameters/WhoseTokens'
        - $ref: '#/components/parameters/IdempotencyKey'
        - $ref: '#/components/parameters/CurlewSession'
        - $ref: '#/components/parameters/Prefer'
      responses: *access_delete_responses

  /v1/znodes:
    get:
      operationId: root_znode_get
      x-needs: read
      tags: [znodes]
      summary: Read the root znode
      description: As `znode_get`, for the path `/`.
      parameters: &poll_parameters
        - name: at
          in: query
          description: |
            The znode as it was behind this zxid, where the history is kept (`PUT /v1/history/{path}`); else `410 history-gone`.
            Only of one znode, and not with `wait`.
          schema: {type: integer, minimum: 0}
        - $ref: '#/components/parameters/Wait'
        - $ref: '#/components/parameters/Since'
        - $ref: '#/components/parameters/View'
        - $ref: '#/components/parameters/Raw'
        - $ref: '#/components/parameters/Encoding'
        - $ref: '#/components/parameters/Detail'
        - $ref: '#/components/parameters/Depth'
        - $ref: '#/components/parameters/Match'
        - $ref: '#/components/parameters/Limit'
        - $ref: '#/components/parameters/Cursor'
        - $ref: '#/components/parameters/Consistency'
        - $ref: '#/components/parameters/MinZxid'
        - $ref: '#/components/parameters/Accept'
        - $ref: '#/components/parameters/IfNoneMatchRead'
        - $ref: '#/components/parameters/CurlewSession'
        - $ref: '#/components/parameters/Prefer'
      responses: &read_responses
        '200':
          description: |
            The znode, in the view that was asked for. `view=children` and `view=tree` answer one
            page: there is more exactly when the reply has `next`.
          headers:
            X-Zxid: {$ref: '#/components/headers/X-Zxid'}
            X-Node: {$ref: '#/components/headers/X-Node'}
            X-Request-Id: {$ref: '#/components/headers/X-Request-Id'}
            Server-Timing: {$ref: '#/components/headers/Server-Timing'}
            Cache-Control: {$ref: '#/components/headers/Cache-Control'}
            Vary: {$ref: '#/components/headers/Vary'}
            ETag: {$ref: '#/components/headers/ETag'}
            Curlew-Stat: {$ref: '#/components/headers/Curlew-Stat'}
            X-Staleness-Ms: {$ref: '#/components/headers/X-Staleness-Ms'}
          content:
            application/json:
              schema:
                anyOf:
                  - $ref: '#/components/schemas/Node'
                  - $ref: '#/components/schemas/StatReply'
                  - $ref: '#/components/schemas/ChildrenPage'
                  - $ref: '#/components/schemas/TreePage'
              examples:
                data:
                  summary: The value (the default view)
                  value:
                    path: /a
                    data: hello
                    encoding: utf8
                    stat: &example_stat
                      czxid: 4
                      mzxid: 4
                      pzxid: 4
                      ctime: 1763800000000
                      mtime: 1763800000000
                      version: 0
                      cversion: 0
                      aversion: 0
                      ephemeralOwner: null
                      dataLength: 5
                      numChildren: 0
                stat:
                  summary: Only the stat, with view=stat
                  value: {path: /a, stat: *example_stat}
                children:
                  summary: A page of children, with view=children&limit=2
                  value: {path: /a, children: [b, c], stat: *example_stat, next: Yw}
                tree:
                  summary: The subtree, with view=tree
                  value:
                    path: /a
                    nodes:
                      - {path: /a, stat: *example_stat}
                      - {path: /a/b, stat: *example_stat}
            application/x-ndjson:
              schema: {$ref: '#/components/schemas/ExportedNode'}
              example: {path: /a, data: hello, encoding: utf8, stat: *example_stat}
            application/octet-stream:
              schema:
                type: string
                format: binary
                description: |
                  With `raw` or `Accept: application/octet-stream`: exactly the value. The reply also
                  carries `X-Content-Type-Options: nosniff` and `Content-Security-Policy: sandbox`.
        '204':
          description: |
            Only with `wait`. Nothing has changed up to `X-Zxid`. It comes early when the server stops.
          headers: *v1_headers
        '304':
          description: The entity tag in `If-None-Match` is still true.
          headers:
            X-Zxid: {$ref: '#/components/headers/X-Zxid'}
            X-Node: {$ref: '#/components/headers/X-Node'}
            X-Request-Id: {$ref: '#/components/headers/X-Request-Id'}
            Server-Timing: {$ref: '#/components/headers/Server-Timing'}
            ETag: {$ref: '#/components/headers/ETag'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '408': {$ref: '#/components/responses/RequestTimeout'}
        '410': {$ref: '#/components/responses/Gone'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '421': {$ref: '#/components/responses/Misdirected'}
        '429': {$ref: '#/components/responses/TooManyRequests'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '507': {$ref: '#/components/responses/DiskFull'}
    head:
      operationId: root_znode_head
      x-needs: read
      tags: [znodes]
      summary: The stat of the root znode, in headers
      description: As `znode_head`, for the path `/`.
      parameters: &read_parameters
        - $ref: '#/components/parameters/View'
        - $ref: '#/components/parameters/Raw'
        - $ref: '#/components/parameters/Encoding'
        - $ref: '#/components/parameters/Detail'
        - $ref: '#/components/parameters/Depth'
        - $ref: '#/components/parameters/Match'
        - $ref: '#/components/parameters/Limit'
        - $ref: '#/components/parameters/Cursor'
        - $ref: '#/components/parameters/Consistency'
        - $ref: '#/components/parameters/MinZxid'
        - $ref: '#/components/parameters/Accept'
        - $ref: '#/components/parameters/IfNoneMatchRead'
        - $ref: '#/components/parameters/Prefer'
      responses: &head_responses
        '200':
          description: The headers of the same GET, without the body.
          headers:
            X-Zxid: {$ref: '#/components/headers/X-Zxid'}
            X-Node: {$ref: '#/components/headers/X-Node'}
            X-Request-Id: {$ref: '#/components/headers/X-Request-Id'}
            Server-Timing: {$ref: '#/components/headers/Server-Timing'}
            Cache-Control: {$ref: '#/components/headers/Cache-Control'}
            Vary: {$ref: '#/components/headers/Vary'}
            ETag: {$ref: '#/components/headers/ETag'}
            Curlew-Stat: {$ref: '#/components/headers/Curlew-Stat'}
            X-Staleness-Ms: {$ref: '#/components/headers/X-Staleness-Ms'}
        '304': {description: The entity tag in `If-None-Match` is still true.}
        '400': {description: As for GET, without the body.}
        '401': {description: As for GET, without the body.}
        '403': {description: As for GET, without the body.}
        '404': {description: The znode does not exist.}
        '408': {description: The request did not arrive in time.}
        '410': {description: As for GET, without the body.}
        '412': {description: As for GET, without the body.}
        '414': {description: As for GET, without the body.}
        '421': {description: As for GET, without the body.}
        '429': {description: As for GET, without the body.}
        '431': {description: As for GET, without the body.}
        '500': {description: As for GET, without the body.}
        '503': {description: As for GET, without the body.}
    put:
      operationId: root_znode_put
      x-needs: write
      tags: [znodes]
      summary: Set the value of the root znode
      description: As `znode_put`, for the path `/`.
      parameters: &put_parameters
        - $ref: '#/components/parameters/Parents'
        - $ref: '#/components/parameters/Version'
        - $ref: '#/components/parameters/IfMatch'
        - $ref: '#/components/parameters/IfNoneMatchWrite'
        - $ref: '#/components/parameters/CurlewSession'
        - $ref: '#/components/parameters/CurlewLock'
        - $ref: '#/components/parameters/IdempotencyKey'
        - $ref: '#/components/parameters/Prefer'
      requestBody: &value_body
        description: The value, byte for byte; 1,000,000 bytes at most unless the operator set another limit.
        required: true
        content:
          '*/*':
            schema: {type: string, format: binary}
            example: hello
      responses: &put_responses
        '200':
          description: The znode existed and has the new value.
          headers: &set_headers
            X-Zxid: {$ref: '#/components/headers/X-Zxid'}
            X-Node: {$ref: '#/components/headers/X-Node'}
            X-Request-Id: {$ref: '#/components/headers/X-Request-Id'}
            Server-Timing: {$ref: '#/components/headers/Server-Timing'}
            Cache-Control: {$ref: '#/components/headers/Cache-Control'}
            Vary: {$ref: '#/components/headers/Vary'}
            ETag: {$ref: '#/components/headers/ETag'}
            Idempotency-Replayed: {$ref: '#/components/headers/Idempotency-Replayed'}
          content: &write_content
            application/json:
              schema: {$ref: '#/components/schemas/WriteReply'}
              example: {path: /a, zxid: 9, stat: *example_stat}
        '201':
          description: The znode was created.
          headers: &created_headers
            X-Zxid: {$ref: '#/components/headers/X-Zxid'}
            X-Node: {$ref: '#/components/headers/X-Node'}
            X-Request-Id: {$ref: '#/components/headers/X-Request-Id'}
            Server-Timing: {$ref: '#/components/headers/Server-Timing'}
            Cache-Control: {$ref: '#/components/headers/Cache-Control'}
            Vary: {$ref: '#/components/headers/Vary'}
            ETag: {$ref: '#/components/headers/ETag'}
            Location: {$ref: '#/components/headers/Location'}
            Idempotency-Replayed: {$ref: '#/components/headers/Idempotency-Replayed'}
          content: *write_content
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '408': {$ref: '#/components/responses/RequestTimeout'}
        '410': {$ref: '#/components/responses/Gone'}
        '411': {$ref: '#/components/responses/LengthRequired'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        '413': {$ref: '#/components/responses/BodyTooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '415': {$ref: '#/components/responses/UnsupportedEncoding'}
        '421': {$ref: '#/components/responses/Misdirected'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        '429': {$ref: '#/components/responses/TooManyRequests'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
        '507': {$ref: '#/components/responses/DiskFull'}
    patch:
      operationId: root_znode_patch
      x-needs: write
      tags: [znodes]
      summary: Change the value of the root znode
      description: As `znode_patch`, for the path `/`.
      parameters: &patch_parameters
        - name: add
          in: query
          description: |
            Adds to a number: the value is a whole number from -2^53 + 1 to 2^53 - 1 in decimal, or nothing.
          schema: {type: integer, minimum: -9007199254740991, maximum: 9007199254740991}
        - name: raw
          in: query
          description: With `add`, answers the new number alone, as a line of text.
          allowEmptyValue: true
          schema: {$ref: '#/components/schemas/Flag'}
        - $ref: '#/components/parameters/Parents'
        - $ref: '#/components/parameters/Version'
        - $ref: '#/components/parameters/IfMatch'
        - $ref: '#/components/parameters/IfNoneMatchWrite'
        - $ref: '#/components/parameters/CurlewSession'
        - $ref: '#/components/parameters/CurlewLock'
        - $ref: '#/components/parameters/IdempotencyKey'
        - $ref: '#/components/parameters/Prefer'
      requestBody: &patch_body
        description: A JSON Merge Patch (RFC 7396), which is an object; nothing with `add`.
        required: false
        content:
          application/merge-patch+json:
            schema: {type: object}
            example: {pool: {max: 20, old: null}}
      responses: &patch_responses
        '200':
          description: The znode existed and has the new value.
          headers: *set_headers
          content: &patch_content
            application/json:
              schema: {$ref: '#/components/schemas/PatchReply'}
              example: {path: /hits, zxid: 9, number: 42, stat: *example_stat}
            text/plain:
              schema: {type: string}
              example: |
                42
        '201':
          description: The znode was created.
          headers: *created_headers
          content: *patch_content
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '408': {$ref: '#/components/responses/RequestTimeout'}
        '410': {$ref: '#/components/responses/Gone'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        '413': {$ref: '#/components/responses/BodyTooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '415': {$ref: '#/components/responses/UnsupportedEncoding'}
        '421': {$ref: '#/components/responses/Misdirected'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        '429': {$ref: '#/components/responses/TooManyRequests'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
        '507': {$ref: '#/components/responses/DiskFull'}
    post:
      operationId: root_znode_post
      x-needs: write
      tags: [znodes]
      summary: Create a numbered child of the root znode
      description: |
        As `znode_post`, for the path `/`. Without `sequential` this is always `409 node-exists`.
      parameters: &post_parameters
        - $ref: '#/components/parameters/Sequential'
        - $ref: '#/components/parameters/Ephemeral'
        - $ref: '#/components/parameters/Container'
        - $ref: '#/components/parameters/Ttl'
        - $ref: '#/components/parameters/Parents'
        - $ref: '#/components/parameters/CurlewSession'
        - $ref: '#/components/parameters/CurlewLock'
        - $ref: '#/components/parameters/IdempotencyKey'
        - $ref: '#/components/parameters/Prefer'
      requestBody: &optional_value_body
        description: The value, byte for byte. Without a body the znode is empty.
        required: false
        content:
          '*/*':
            schema: {type: string, format: binary}
            example: hello
      responses: &post_responses
        '201':
          description: The znode was created.
          headers: *created_headers
          content: *write_content
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '408': {$ref: '#/components/responses/RequestTimeout'}
        '409': {$ref: '#/components/responses/Conflict'}
        '410': {$ref: '#/components/responses/Gone'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        '413': {$ref: '#/components/responses/BodyTooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '415': {$ref: '#/components/responses/UnsupportedEncoding'}
        '421': {$ref: '#/components/responses/Misdirected'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        '429': {$ref: '#/components/responses/TooManyRequests'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
        '507': {$ref: '#/components/responses/DiskFull'}
    delete:
      operationId: root_znode_delete
      x-needs: write
      tags: [znodes]
      summary: Refused, because the root cannot be deleted
      description: As `znode_delete`, for the path `/`, which is always `400 bad-arguments`.
      parameters: &delete_parameters
        - $ref: '#/components/parameters/Version'
        - $ref: '#/components/parameters/Recursive'
        - $ref: '#/components/parameters/DeleteLimit'
        - $ref: '#/components/parameters/IfMatch'
        - $ref: '#/components/parameters/CurlewSession'
        - $ref: '#/components/parameters/CurlewLock'
        - $ref: '#/components/parameters/IdempotencyKey'
        - $ref: '#/components/parameters/Prefer'
      responses: &delete_responses
        '200':
          description: With `limit`, how many znodes were deleted and whether some are left.
          headers: *write_headers
          content:
            application/json:
              schema: {$ref: '#/components/schemas/DeleteReply'}
              example: {deleted: 1000, more: true}
        '204':
          description: Deleted.
          headers: *write_headers
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '408': {$ref: '#/components/responses/RequestTimeout'}
        '409': {$ref: '#/components/responses/Conflict'}
        '410': {$ref: '#/components/responses/Gone'}
        '412': {$ref: '#/components/responses/PreconditionFailed'}
        '413': {$ref: '#/components/responses/BodyTooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '415': {$ref: '#/components/responses/UnsupportedEncoding'}
        '421': {$ref: '#/components/responses/Misdirected'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        '429': {$ref: '#/components/responses/TooManyRequests'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
        '507': {$ref: '#/components/responses/DiskFull'}

  /v1/znodes/{path}:
    parameters:
      - name: path
        in: path
        required: true
        description: |
          The znode path without its first `/`. It spans the rest of the URL, slashes included;
          each component is percent-decoded on its own.
        schema: {type: string}
        example: app/config
    get:
      operationId: znode_get
      x-needs: read
      tags: [znodes]
      summary: Read a znode, its children or its subtree
      description: |
        The default view is the value and the stat. The value is text when its bytes are valid
        UTF-8, else base64 (see `encoding`).

        Children come in byte order of their names, the subtree parents first. A list ends where a
        page has no `next`; a page can be shorter than `limit`. Each page is true at its own
        `X-Zxid`; pages can differ.

        A read is linearizable: it sees every write that was acknowledged before it began. A znode
        with an illegal path does not exist.

        **Long poll.** With `wait` the reply comes as soon as the znode differs from what was true at
        `since`, and is what the GET without `wait` would be (404 once it is gone). The data view,
        `raw` and `view=stat` are woken when the znode is created, set or deleted, `view=children` by
        its list of children. A wait that runs out is 204, or 304 where `If-None-Match` applies, with
        the `X-Zxid` to go on from.
      parameters: *poll_parameters
      responses: *read_responses
    head:
      operationId: znode_head
      x-needs: read
      tags: [znodes]
      summary: The stat of a znode, in headers
      description: The stat is in `Curlew-Stat`, the version for preconditions in `ETag`.
      parameters: *read_parameters
      responses: *head_responses
    put:
      operationId: znode_put
      x-needs: write
      tags: [znodes]
      summary: Set a value, or create the znode if it is absent
      description: |
        A PUT without Content-Length and Transfer-Encoding is `411 length-required`, so that a
        forgotten body cannot empty a value.

        To change only what you have read, send `If-Match` with its entity tag or `version` with its
        version. To create only, send `If-None-Match: *`; to set only, `If-Match: *`.
      parameters: *put_parameters
      requestBody: *value_body
      responses: *put_responses
    patch:
      operationId: znode_patch
      x-needs: write
      tags: [znodes]
      summary: Add to a number, or change members of a JSON value
      description: |
        With `add` the value is a number to which that is added, at once for all who do so: `?add=1&raw`
        answers the next number, `?add=100` reserves a block of them, of which the answer is the last.

        Without `add` the body is merged into a JSON value (RFC 7396): members that are null go, others
        are set, objects are merged. Nobody's change is lost: if somebody else writes meanwhile, it is
        merged into his value.

        An absent znode is created, as by PUT. `422 wrong-value` if the value is none that could be
        changed so. With an `Idempotency-Key` it happens at most once, and a retry gets the same number;
        what is refused is tried anew when it is sent again.
      parameters: *patch_parameters
      requestBody: *patch_body
      responses: *patch_responses
    post:
      operationId: znode_post
      x-needs: write
      tags: [znodes]
      summary: Create a znode
      description: |
        Fails with `409 node-exists` if the znode exists. With `sequential` the server appends the
        next number below the parent, ten digits, to the path; then the path may end with `/`:
        `POST /v1/znodes/queue/?sequential` makes `/queue/0000000000`.
      parameters: *post_parameters
      requestBody: *optional_value_body
      responses: *post_responses
    delete:
      operationId: znode_delete
      x-needs: write
      tags: [znodes]
      summary: Delete a znode or its subtree
      description: |
        A znode with children is `409 not-empty`, unless `recursive` is given: then the subtree is
        deleted in one transaction. A subtree of more znodes than the server's limit, each 16 KiB of a
        value counted as one more, is `422 too-many-nodes`, and nothing is deleted; with `limit` up to
        as many are deleted, leaves first, and the reply tells whether to go on.
      parameters: *delete_parameters
      responses: *delete_responses

components:
  parameters:
    View:
      name: view
      in: query
      description: What to read.
      schema: {type: string, enum: [data, stat, children, tree], default: data}
    Raw:
      name: raw
      in: query
      description: Answers exactly the bytes of the value. Only with the data view.
      allowEmptyValue: true
      schema: {$ref: '#/components/schemas/Flag'}
    Encoding:
      name: encoding
      in: query
      description: '`base64` makes the reply carry the value in base64 even where it is text.'
      schema: {type: string, enum: [base64, utf8]}
    Detail:
      name: detail
      in: query
      description: |
        What to tell about each znode, beyond its name. Only with `view=children` and `view=tree`, which tells
        the stat anyway; with `data` a tree is an export, see `ExportedNode`.
      schema: {type: string, enum: [stat, data]}
    Depth:
      name: depth
      in: query
      description: How many levels below the znode to list. Only with `view=tree`; no bound without it.
      schema: {type: integer, minimum: 0}
    Limit:
      name: limit
      in: query
      description: |
        Items of one page; of a znode only with `view=children` and `view=tree`, and not of JSON lines. The
        operator can lower the maximum.
      schema: {type: integer, minimum: 1, maximum: 10000, default: 1000}
    Match:
      name: match
      in: query
      description: |
        Only znodes whose name, the last component, matches: `*` stands for any text, `?` for one character. With
        `view=children` what stands before them is sought and costs nothing. A page also ends when many names were
        compared, so it can be empty and have `next`. Only with `view=children` and `view=tree`, not of JSON lines.
      schema: {type: string, pattern: '^[^/]+$', maxLength: 500}
      example: job-*
    Cursor:
      name: cursor
      in: query
      description: '`next` of the page before. It stays good when the znode it stands for is deleted.'
      schema: {type: string}
    Consistency:
      name: consistency
      in: query
      description: |
        `linearizable` sees every write that was acknowledged before the request, through whatever
        node. In a cluster this node asks the leader first and waits for the answer, as long as
        `Prefer` allows, then `503 no-leader`. `local` answers from what this node has, without
        asking others, also while there is no leader; `X-Staleness-Ms` tells how old that can be.
      schema: {type: string, enum: [linearizable, local], default: linearizable}
    MinZxid:
      name: min_zxid
      in: query
      description: |
        Answers only from a state that is at this zxid or later. With `consistency=local` the node
        waits until it is, as long as `Prefer` allows, then `503 behind`. A linearizable read (and
        any in a cluster of one) knows what the cluster has reached: a position beyond that is
        `412 future-position` at once.
      schema: {type: integer, minimum: 0}
    Wait:
      name: wait
      in: query
      description: |
        Waits for a change, for so long: a duration with its unit (`500ms`, `30s`, `5m`), at most an
        hour. Not with `view=tree`, `detail` or `cursor`.
      schema: {type: string, pattern: '^[0-9]+(ms|s|m|h)$'}
    Since:
      name: since
      in: query
      description: |
        A zxid, or the `id` of an event: what came behind it is new. For a long poll the default is
        now, and a position that the cluster has not reached is `412 future-position`. A stream goes
        on behind it; where that is not possible it begins with `reset`. A stream also takes a time to go back,
        with its unit: `ms`, `s`, `m`, `h`; its first `bookmark` tells whether the history is `complete` since then.
      schema: {type: string, pattern: '^(([0-9a-f]{8}\.)?[0-9]{1,16}|[0-9]{1,9}(ms|s|m|h))$'}
    WatchRecursive:
      name: recursive
      in: query
      description: |
        Also everything below the paths. Such a stream has no `children` events.
      allowEmptyValue: true
      schema: {$ref: '#/components/schemas/Flag'}
    Initial:
      name: initial
      in: query
      description: Begins with a `snapshot` of every znode that exists.
      allowEmptyValue: true
      schema: {$ref: '#/components/schemas/Flag'}
    WithData:
      name: data
      in: query
      description: Events carry the value which that change wrote.
      allowEmptyValue: true
      schema: {$ref: '#/components/schemas/Flag'}
    Sample:
      name: sample
      in: query
      description: |
        At most so many events a second, for people to read; `skipped` tells how many were left out. Such a stream has
        no `reset` and no snapshot: where changes are missing it says `skipped` with the `reason`. Not with `initial`.
      schema: {type: integer, minimum: 1, maximum: 1000}
    LastEventId:
      name: Last-Event-ID
      in: header
      description: What browsers send when they connect again; before `since` and `initial`.
      schema: {type: string}
    AcceptStream:
      name: Accept
      in: header
      description: '`application/x-ndjson` asks for one JSON object per line.'
      schema: {type: string}
    Parents:
      name: parents
      in: query
      description: Creates missing ancestors too, empty, in the same transaction.
      allowEmptyValue: true
      schema: {$ref: '#/components/schemas/Flag'}
    Sequential:
      name: sequential
      in: query
      description: |
        Appends the parent's next number, ten digits, to the path. A number whose name exists already is
        passed over.
      allowEmptyValue: true
      schema: {$ref: '#/components/schemas/Flag'}
    Ephemeral:
      name: ephemeral
      in: query
      description: |
        The znode ends with the session of `Curlew-Session`, which is required then. It cannot have
        children. Who refreshes it with a PUT sends `If-Match: *`, or the PUT brings back one that
        has gone as a persistent znode.
      allowEmptyValue: true
      schema: {$ref: '#/components/schemas/Flag'}
    Container:
      name: container
      in: query
      description: |
        The znode is deleted some time after it has lost its last child, a minute unless the operator set
        another.
      allowEmptyValue: true
      schema: {$ref: '#/components/schemas/Flag'}
    Ttl:
      name: ttl
      in: query
      description: |
        A time, such as `30s`: the znode is deleted when it has no children and was not set for so
        long. Units are `ms`, `s`, `m`, `h`.
      schema: {type: string, pattern: '^[0-9]+(ms|s|m|h)$'}
      example: 30s
    Version:
      name: version
      in: query
      description: The version that the znode must have; -1 is any. The znode must exist.
      schema: {type: integer, minimum: -2147483648, maximum: 2147483647}
    Recursive:
      name: recursive
      in: query
      description: Deletes the znode and everything below it.
      allowEmptyValue: true
      schema: {$ref: '#/components/schemas/Flag'}
    DeleteLimit:
      name: limit
      in: query
      description: |
        Only with `recursive`: deletes at most so many znodes, leaves first, and answers 200 with
        what is left to do.
      schema: {type: integer, minimum: 1, maximum: 10000}
    Accept:
      name: Accept
      in: header
      description: '`application/octet-stream` is the same as `raw`.'
      schema: {type: string}
    IfNoneMatchRead:
      name: If-None-Match
      in: header
      description: Answers 304 while the entity tag of what is read is one of these.
      schema: {type: string}
      example: '"41.41.0"'
    IfNoneMatchWrite:
      name: If-None-Match
      in: header
      description: '`*`: the znode must not exist.'
      schema: {type: string, const: '*'}
    IfMatch:
      name: If-Match
      in: header
      description: |
        `*`: the znode must exist. Else entity tags of which one must be the znode's; what follows
        the first dot of a tag is not compared, so that tags of every view of the value work.
      schema: {type: string}
      example: '"41"'
    CurlewSession:
      name: Curlew-Session
      in: header
      description: |
        The `credential` of a session. Any request with it renews the session. Writes and
        linearizable reads of a session that has ended are `410 session-expired`.
      schema: {type: string, pattern: '^0x[1-9a-f][0-9a-f]{0,15}\.[0-9a-f]{32}$'}
      example: 0x1f.43332251a141ee1d4d65ebda60c73725
    CurlewLock:
      name: Curlew-Lock
      in: header
      description: |
        The token of a place, or up to 8 with commas: the write is applied only while all of them exist, else
        `412 lock-lost`. Checked when it is executed, so nothing is applied behind the end of a lock.
      schema: {type: string, pattern: '^[0-9]{1,16}( *, *[0-9]{1,16}){0,7}$'}
      example: '52'
    IfMatchUser:
      name: If-Match
      in: header
      description: '`*`: the user must exist. Else entity tags of which one must be his.'
      schema: {type: string}
      example: '"41"'
    WhoseTokens:
      name: user
      in: query
      description: Whose token; without it your own. Others' need `admin` on `/`.
      schema: {$ref: '#/components/schemas/UserName'}
    IdempotencyKey:
      name: Idempotency-Key
      in: header
      description: |
        Any text of up to 255 bytes that names this mutation, bare or quoted. The first outcome that
        the log decided (2xx, 404, 409, 412) is kept for ten minutes, and given again to every
        request with the same key, with `Idempotency-Replayed: true`. The same key with another
        request is `422 key-reused`.
      schema: {type: string, minLength: 1, maxLength: 257}
      example: '"8e03978e-40d5-43dd-bc93-6894a57f9324"'
    Prefer:
      name: Prefer
      in: header
      description: |
        `wait=N` is how many seconds the server may hold the request, a read or a write: while there
        is no leader, until the write is decided, or until this node has reached `min_zxid`. The
        operator sets the default (10 s) and the most (60 s). It is measured in tenths of a
        second.
      schema: {type: string}
      example: wait=5

  securitySchemes:
    bearer:
      type: http
      scheme: bearer
      description: A token.
    basic:
      type: http
      scheme: basic
      description: 'The same with the name of its user: `curl -u web:TOKEN`. For a root token it is `root`.'

  headers:
    WWW-Authenticate:
      description: '`Bearer`. `Basic` is taken as well, and not offered, since browsers would keep it and send it by themselves.'
      required: true
      schema: {type: string, const: Bearer}
    X-Zxid:
      description: A write's own zxid, or that of the state that the reply was read from.
      required: true
      schema: {type: integer, minimum: 0}
    X-Node:
      description: The number of the node that answered; 0 while it joins a cluster and has none yet.
      required: true
      schema: {type: integer, minimum: 0}
    X-Request-Id:
      description: Names this request in the server's log; different for every request.
      required: true
      schema: {type: string, minLength: 1}
    Server-Timing:
      description: |
        Where the time of a request went that had to wait, in milliseconds (W3C Server Timing; browsers show
        it). Of a write: `queue` until it was proposed or sent to the leader, `commit` until it was decided
        and durable on this node, `execute` until it was executed. Of a linearizable read: `barrier`.
      schema: {type: string, pattern: '^[a-z]+;dur=[0-9]+\.[0-9]{3}(, [a-z]+;dur=[0-9]+\.[0-9]{3})*$'}
    X-Staleness-Ms:
      description: |
        At most so old is the answer: every write that was acknowledged longer ago is in it. Only on
        reads with `consistency=local`, and only when it is known: a node that has not been in touch
        with a leader since its start does not know it. Always 0 in a cluster of one.
      schema: {type: integer, minimum: 0}
    Cache-Control:
      description: |
        `no-cache`: a cache must ask before it uses a stored reply. `no-store` for streams and
        sessions.
      required: true
      schema: {type: string}
    Vary:
      description: The request headers on which a reply may depend.
      required: true
      schema: {type: string}
    ETag:
      description: |
        Changes whenever what was read changes: `"<mzxid>"` for raw, `"<mzxid>.<pzxid>.<aversion>"`
        for JSON and stat, `"c<pzxid>"` for children without detail. Trees and children with
        detail have none. On a write it is the tag that the znode has now, for the next `If-Match`.
      schema: {type: string, pattern: '^"(c?[0-9]+|[0-9]+\.[0-9]+\.-?[0-9]+)"$'}
    Location:
      description: |
        What was created, relative to the URL of the request (RFC 3986, section 5): `job-0000000007` for a POST to
        `/v1/znodes/queue/job-`.
      schema: {type: string, pattern: '^(znodes/|sessions/)?[^/:]+$'}
    Curlew-Stat:
      description: |
        On HEAD and raw: the stat as an RFC 8941 dictionary with the keys of the JSON form in lower
        case, as that RFC demands: `czxid=4, ..., datalength=5, numchildren=0`.
      schema: {type: string}
    Idempotency-Replayed:
      description: '`true` when this is the kept outcome of an earlier request with the same key.'
      schema: {type: string, const: 'true'}
    Retry-After:
      description: Seconds after which to try again.
      required: true
      schema: {type: integer, minimum: 0}

  responses:
    BadRequest:
      description: |
        `bad-request`, `bad-path`, `bad-query`, `bad-header`, `bad-json`, `bad-arguments`, `invalid-acl`: the
        request is wrong in itself. `session-required`: an ephemeral needs an owner.
      headers: &problem_headers
        X-Zxid: {$ref: '#/components/headers/X-Zxid'}
        X-Node: {$ref: '#/components/headers/X-Node'}
        X-Request-Id: {$ref: '#/components/headers/X-Request-Id'}
        Server-Timing: {$ref: '#/components/headers/Server-Timing'}
      content: &problem_content
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
    Unauthenticated:
      description: |
        `unauthenticated`: the credential is wrong, or has ended; or there is none and one may help. Nothing was
        looked at.
      headers:
        X-Zxid: {$ref: '#/components/headers/X-Zxid'}
        X-Node: {$ref: '#/components/headers/X-Node'}
        X-Request-Id: {$ref: '#/components/headers/X-Request-Id'}
        WWW-Authenticate: {$ref: '#/components/headers/WWW-Authenticate'}
      content: *problem_content
    Forbidden:
      description: |
        `cross-origin`: a page of another origin asks. `no-auth`: the grants of who asks do not suffice, which
        `user`, `has` and `needs` tell, or an access list does not permit it, or the znode is below `/zookeeper`.
        `quota-exceeded`: there would be more than the quota of the subtree allows. `session-denied`: the credential is not
        that of the session, or the session is another user's. `tls-required`: the node has a certificate, and was asked in
        clear from another machine.
      headers: *problem_headers
      content: *problem_content
    NotFound:
      description: |
        `no-node`: the znode, or the parent of one to be created, does not exist. `not-found`: no such resource, user,
        token or quota. `no-member`: no such member.
      headers: *problem_headers
      content: *problem_content
    MethodNotAllowed:
      description: '`method-not-allowed`: `Allow` names the methods that there are.'
      headers: *problem_headers
      content: *problem_content
    RequestTimeout:
      description: '`request-timeout`: the request did not arrive in time. The connection is closed.'
      headers: *problem_headers
      content: *problem_content
    Conflict:
      description: |
        Of znodes `node-exists`, `not-empty`, `no-children-for-ephemerals`. Of locks `lock-held`, `lock-differs`. Of users and
        tokens `credential-taken`: another user has this text or certificate; `access-full`: there are 10,000 users, or 1,000
        tokens of this one. Of members `member-exists`, `last-voter`, `quorum-at-risk`, `no-peer-address`, and `not-level`: it
        cannot lead now.
      headers: *problem_headers
      content: *problem_content
    Gone:
      description: '`session-expired`: the session of `Curlew-Session` has ended, and nothing happened. `history-gone`: what was then is not kept.'
      headers: *problem_headers
      content: *problem_content
    LengthRequired:
      description: '`length-required`: a PUT without a body.'
      headers: *problem_headers
      content: *problem_content
    PreconditionFailed:
      description: |
        `bad-version`, `precondition-failed`: `current` has the version and the entity tag that the
        znode has. `future-position`: `min_zxid` lies beyond anything the cluster has reached.
        `lock-lost`: a place of a lock has ended.
      headers: *problem_headers
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
          example:
            type: /problems/bad-version
            title: The znode is at another version
            status: 412
            detail: /app is at version 7, you gave 5
            code: BADVERSION
            outcome: not_applied
            retryable: false
            path: /app
            current: {version: 7, etag: '"41"'}
            zxid: 52
            request_id: 1-3f2a-77
    BodyTooLarge:
      description: '`body-too-large`: the detail names the limit.'
      headers: *problem_headers
      content: *problem_content
    UriTooLong:
      description: '`uri-too-long`: the detail names the limit.'
      headers: *problem_headers
      content: *problem_content
    UnsupportedEncoding:
      description: '`unsupported-encoding`: the request has a Content-Encoding.'
      headers: *problem_headers
      content: *problem_content
    Misdirected:
      description: '`misdirected`: `Host` is not a name of this server.'
      headers: *problem_headers
      content: *problem_content
    Unprocessable:
      description: '`key-reused`, `too-many-nodes`, `wrong-value`.'
      headers: *problem_headers
      content: *problem_content
    TooManyRequests:
      description: |
        `keys-full`: as many outcomes are kept as the operator allows; `sessions-full`: there are 1,000,000 sessions;
        `too-many-requests`: this address has too many connections; `rate-limited`: the user makes more requests than he may.
      headers:
        X-Zxid: {$ref: '#/components/headers/X-Zxid'}
        X-Node: {$ref: '#/components/headers/X-Node'}
        X-Request-Id: {$ref: '#/components/headers/X-Request-Id'}
        Server-Timing: {$ref: '#/components/headers/Server-Timing'}
        Retry-After: {$ref: '#/components/headers/Retry-After'}
      content: *problem_content
    HeadersTooLarge:
      description: '`headers-too-large`: the detail names the limit.'
      headers: *problem_headers
      content: *problem_content
    Internal:
      description: '`internal`, `io`, `corrupt`: the server failed; its log tells more.'
      headers: *problem_headers
      content: *problem_content
    Unavailable:
      description: |
        `starting`, `draining`, `no-leader`, `behind`, `overloaded`: nothing happened; try again, or
        another node. A linearizable read is `no-leader` when nobody has confirmed it in time, a
        local one `behind` when this node has not reached `min_zxid` in time.
      headers:
        X-Zxid: {$ref: '#/components/headers/X-Zxid'}
        X-Node: {$ref: '#/components/headers/X-Node'}
        X-Request-Id: {$ref: '#/components/headers/X-Request-Id'}
        Server-Timing: {$ref: '#/components/headers/Server-Timing'}
        Retry-After: {$ref: '#/components/headers/Retry-After'}
      content: *problem_content
    OutcomeUnknown:
      description: |
        `outcome-unknown`: the mutation may have happened or may still happen. Send it again with
        the same `Idempotency-Key` to learn which.
      headers: *problem_headers
      content: *problem_content
    DiskFull:
      description: '`disk-full`: only reads and deletes are served until there is room again.'
      headers: *problem_headers
      content: *problem_content

  schemas:
    Flag:
      type: string
      description: On when bare, empty, `1` or `true`; off when `0` or `false`; in any case.
      enum: ['', '1', 'true', '0', 'false']
    Zxid:
      type: integer
      description: The number of a change; below 2^53.
      minimum: 0
      maximum: 9007199254740991
    Path:
      type: string
      description: A znode path.
      pattern: '^/'
    Stat:
      type: object
      description: What the service knows about a znode beside its value.
      required: [czxid, mzxid, pzxid, ctime, mtime, version, cversion, aversion, ephemeralOwner, dataLength, numChildren]
      properties:
        czxid: {$ref: '#/components/schemas/Zxid', description: The change that created it.}
        mzxid: {$ref: '#/components/schemas/Zxid', description: The change that last set its value.}
        pzxid: {$ref: '#/components/schemas/Zxid', description: The change that last created or deleted a child.}
        ctime: {type: integer, description: 'When it was created, in ms since 1970.', minimum: 0}
        mtime: {type: integer, description: 'When its value was last set, in ms since 1970.', minimum: 0}
        version: {type: integer, description: How often its value was set since it was created.}
        cversion: {type: integer, description: How many children were created and deleted.}
        aversion: {type: integer, description: How often its access list was set.}
        ephemeralOwner: {type: [string, 'null'], description: The session that it ends with; null for the others.}
        dataLength: {type: integer, description: Bytes of the value., minimum: 0}
        numChildren: {type: integer, description: Children that it has., minimum: 0}
    Data:
      type: [string, 'null']
      description: The value, as `encoding` says; null for a znode made without one.
    DataEncoding:
      type: string
      enum: [utf8, base64]
      description: How `data` stands for the bytes of the value.
    Event:
      type: object
      description: |
        An event of a stream. `id` only in JSON lines; `type` to `request_id` are the members of a
        problem, in `problem`.
      required: [event]
      properties:
        event: {type: string, description: The kind., examples: [changed]}
        path: {$ref: '#/components/schemas/Path'}
        zxid: {$ref: '#/components/schemas/Zxid'}
        time: {type: integer, description: 'Of a change: when it happened, in ms since 1970.', minimum: 0}
        user: {type: string, description: 'Of a change: who made it, if he has shown who he is.'}
        stat: {$ref: '#/components/schemas/Stat'}
        data: {$ref: '#/components/schemas/Data'}
        encoding: {$ref: '#/components/schemas/DataEncoding'}
        data_omitted: {type: boolean, description: The value is no longer known or was too much to send.}
        ephemeral: {const: true, description: 'Of a `snapshot` with `data`, like the next four: it ends with its session.'}
        container: {const: true}
        ttl_ms: {type: integer, minimum: 1}
        next_sequence: {$ref: '#/components/schemas/NextSequence'}
        acl: {$ref: '#/components/schemas/Acl'}
        count: {type: integer, description: 'Events that were `skipped`; absent when nobody knows.', minimum: 1}
        complete: {type: boolean, description: Whether all changes since the time that was asked for follow.}
        reason: {type: string, description: Why there is a reset., enum: [history, cluster, future, access]}
        id: {type: string, description: The position behind this event.}
        type: {type: string}
        title: {type: string}
        status: {type: integer}
        detail: {type: string}
        code: {type: string}
        outcome: {type: string}
        retryable: {type: boolean}
        request_id: {type: string}
    Node:
      type: object
      required: [path, data, encoding, stat]
      properties:
        path: {$ref: '#/components/schemas/Path'}
        data: {$ref: '#/components/schemas/Data'}
        encoding: {$ref: '#/components/schemas/DataEncoding'}
        stat: {$ref: '#/components/schemas/Stat'}
    StatReply:
      type: object
      required: [path, stat]
      properties:
        path: {$ref: '#/components/schemas/Path'}
        stat: {$ref: '#/components/schemas/Stat'}
    ListedNode:
      type: object
      description: A znode in a list; `data` and `encoding` only with `detail=data`.
      required: [path, stat]
      properties:
        path: {$ref: '#/components/schemas/Path'}
        data: {$ref: '#/components/schemas/Data'}
        encoding: {$ref: '#/components/schemas/DataEncoding'}
        stat: {$ref: '#/components/schemas/Stat'}
    Next:
      type: string
      description: The `cursor` of the next page. Absent on the last page, and only there.
      minLength: 1
    ChildrenPage:
      type: object
      required: [path, children, stat]
      properties:
        path: {$ref: '#/components/schemas/Path'}
        children:
          type: array
          description: Names (last components) in byte order.
          items: {type: string, minLength: 1}
        nodes:
          type: array
          description: Only with `detail`; the same znodes in the same order.
          items:
            anyOf:
              - $ref: '#/components/schemas/ListedNode'
              - $ref: '#/components/schemas/DeniedNode'
        stat: {$ref: '#/components/schemas/Stat', description: Of the znode itself.}
        next: {$ref: '#/components/schemas/Next'}
    TreePage:
      type: object
      required: [path, nodes]
      properties:
        path: {$ref: '#/components/schemas/Path'}
        nodes:
          type: array
          description: The znode itself first, every parent before its children, siblings in byte order.
          items:
            anyOf:
              - $ref: '#/components/schemas/ListedNode'
              - $ref: '#/components/schemas/ExportedNode'
              - $ref: '#/components/schemas/DeniedNode'
        next: {$ref: '#/components/schemas/Next'}
    UserName:
      type: string
      description: '`root` is no user, but who shows the root token of a node.'
      pattern: '^[a-z0-9][a-z0-9._-]{0,63}$'
    Level:
      type: string
      description: |
        `write` is what any client of ZooKeeper may, `admin` what its super may. `admin` on `/` is for users, tokens and
        members, too.
      enum: [none, read, write, admin]
    Grants:
      type: object
      description: |
        The longest path that covers a znode decides, by whole components: `/web` covers `/web/a`, not
        `/website`. Where none does it is `none`. `/zookeeper` is readable for every user.
      maxProperties: 64
      additionalProperties: {$ref: '#/components/schemas/Level'}
    TokenText:
      type: string
      description: |
        `clw_` and 32 hexadecimal digits; or a text of your own, 32 to 200 letters, digits and `-._~+/=`, at
        least ten of them different.
      pattern: '^[A-Za-z0-9._~+/=-]{32,200}$'
    Identity:
      type: object
      required: [user, grants, token, access]
      properties:
        user: {type: [string, 'null'], description: 'Null at an open node for who shows no credential.'}
        grants: {$ref: '#/components/schemas/Grants'}
        token: {type: [string, 'null'], description: The id of the token that was shown.}
        access: {enum: [open, closed], description: 'Open: this node lets everybody write who shows no credential.'}
        path: {$ref: '#/components/schemas/Path', description: 'This and the next two only with `path`.'}
        may: {$ref: '#/components/schemas/Level'}
        because: {type: [string, 'null'], description: The path of the grant that decides; null where none does.}
        acl:
          type: string
          pattern: '^c?d?r?w?a?$'
          description: What the access list of that znode gives besides, if it exists and you may know it.
    User:
      type: object
      required: [user, grants, ctime, mtime, tokens]
      properties:
        user: {$ref: '#/components/schemas/UserName'}
        grants: {$ref: '#/components/schemas/Grants'}
        certificate: {$ref: '#/components/schemas/Subject'}
        requests_per_s: {$ref: '#/components/schemas/Rate'}
        ctime: {type: integer, description: 'When he was made, in milliseconds since 1970.'}
        mtime: {type: integer, description: When he was changed last.}
        tokens: {type: integer, minimum: 0, description: How many he has.}
    UsersPage:
      type: object
      required: [users]
      properties:
        users: {type: array, items: {$ref: '#/components/schemas/User'}}
        next: {$ref: '#/components/schemas/Next'}
    Subject:
      type: string
      maxLength: 500
      description: |
        The whole subject of a TLS certificate, as in RFC 4514. Who shows such a certificate, where the node
        has an authority for clients, and no token, is this user.
      examples: ['CN=web,O=Shop']
    NewQuota:
      type: object
      minProperties: 1
      properties:
        max_nodes: {type: integer, minimum: 0, description: 'Znodes, the one at the path included. Without it any number.'}
        max_bytes: {type: integer, minimum: 0, description: 'Bytes of their values. Without it any number.'}
    Quota:
      type: object
      required: [path, max_nodes, max_bytes, nodes, bytes, counting]
      properties:
        path: {$ref: '#/components/schemas/Path', description: The znode that has it.}
        max_nodes: {type: [integer, 'null'], minimum: 0}
        max_bytes: {type: [integer, 'null'], minimum: 0}
        nodes: {type: integer, minimum: 0, description: How many znodes there are.}
        bytes: {type: integer, minimum: 0, description: How many bytes their values have.}
        counting: {type: boolean, description: 'Not all of them are counted yet, and nothing is refused.'}
    QuotasPage:
      type: object
      required: [quotas]
      properties:
        quotas: {type: array, items: {$ref: '#/components/schemas/Quota'}}
        next: {$ref: '#/components/schemas/Next'}
    Rate:
      type: integer
      minimum: 1
      maximum: 1000000
      description: |
        How many requests each node takes of the user in a second; above: 429 `rate-limited`. Without it any number. What keeps or
        ends a session or a lock is not counted.
    NewUser:
      type: object
      properties:
        grants: {$ref: '#/components/schemas/Grants'}
        token: {$ref: '#/components/schemas/TokenText', description: 'A token of your own text, which he has or gets.'}
        certificate: {$ref: '#/components/schemas/Subject'}
        requests_per_s: {$ref: '#/components/schemas/Rate'}
    MadeUser:
      type: object
      required: [user, grants]
      properties:
        user: {$ref: '#/components/schemas/UserName'}
        grants: {$ref: '#/components/schemas/Grants'}
        certificate: {$ref: '#/components/schemas/Subject'}
        requests_per_s: {$ref: '#/components/schemas/Rate'}
        token: {$ref: '#/components/schemas/TokenText', description: 'Of a new user, unless the body gave one. It cannot be read again.'}
    NewToken:
      type: object
      properties:
        user: {$ref: '#/components/schemas/UserName', description: Whose; without it your own.}
        label: {type: string, maxLength: 200, description: For people. At most 200 bytes.}
        ttl_ms: {type: integer, minimum: 1, maximum: 315360000000, description: 'How long it is good. Required without `admin` on `/`; without it the token has no end.'}
        grants: {$ref: '#/components/schemas/Grants', description: 'What it may at most. Without it, all that its user may.'}
        token: {$ref: '#/components/schemas/TokenText'}
    MadeToken:
      type: object
      required: [id, user, label, expires]
      properties:
        id: {$ref: '#/components/schemas/SessionId'}
        token: {$ref: '#/components/schemas/TokenText', description: 'Unless the body gave one. It cannot be read again.'}
        user: {$ref: '#/components/schemas/UserName'}
        label: {type: string}
        expires: {$ref: '#/components/schemas/Expires'}
        grants: {$ref: '#/components/schemas/Grants', description: What it may at most. Absent if that is all that its user may.}
    Expires:
      type: [integer, 'null']
      description: When it ends, in milliseconds since 1970; null if it does not.
    Tokens:
      type: object
      required: [tokens]
      properties:
        tokens:
          type: array
          items:
            type: object
            required: [id, user, label, ctime, expires]
            properties:
              id: {$ref: '#/components/schemas/SessionId'}
              user: {$ref: '#/components/schemas/UserName'}
              label: {type: string}
              ctime: {type: integer, description: 'When it was made, in milliseconds since 1970.'}
              expires: {$ref: '#/components/schemas/Expires'}
              grants: {$ref: '#/components/schemas/Grants', description: What it may at most. Absent if that is all that its user may.}
    DeniedNode:
      type: object
      description: A znode that you may not read. If a grant says so, nothing below it follows; an access list is that of one znode.
      required: [path, denied]
      properties:
        path: {$ref: '#/components/schemas/Path'}
        denied: {const: true}
    Acl:
      type: array
      minItems: 1
      description: |
        Who may do what with one znode, besides the grants, which must allow it too. Entries only give; without a list everybody
        may do everything. An entry is `scheme:id:permissions`.

        Schemes: `world:anyone`; `sasl:NAME`, a user; `ip:ADDRESS` or `ip:ADDRESS/BITS`; `x509:SUBJECT`, of the certificate by which a
        user is known; `digest:NAME:HASH`, a password of ZooKeeper's clients. `auth:` stands for all that who asks has shown of
        himself, and is kept as that.

        Permissions: `r` its value and the names of its children, `w` to set it, `c` and `d` to create and delete children, `a` to
        set the list.
      items: {type: string, pattern: '^[a-z0-9]+:.*:[cdrwa]*$'}
    NewAcl:
      type: object
      required: [acl]
      additionalProperties: false
      properties:
        acl: {$ref: '#/components/schemas/Acl'}
    AclReply:
      type: object
      required: [path, acl, aversion]
      properties:
        path: {$ref: '#/components/schemas/Path'}
        acl: {$ref: '#/components/schemas/Acl'}
        aversion: {type: integer, description: 'How often it was set; `version` of the next PUT.'}
    ExportedNode:
      type: object
      description: |
        A znode with all that makes it again: `view=tree&detail=data` lists them, parents first. With
        `Accept: application/x-ndjson` the reply is the whole subtree, one of these objects a line, without
        pages; a reply that is not complete breaks off. With an `op` it is an operation of
        a multi. `/zookeeper` is left out, because every cluster has it, unless it is asked for by its path.

        The lines are the subtree at one moment, that of `X-Zxid`. They are whole if each znode has as many lines of
        children as its `stat.numChildren` says; that of `/` counts `/zookeeper`, too. Lines of more than 1 MiB go through
        a file on the node: `507` if it has no room, `503` if it serves eight such exports already.
        Pages are read one after the other, each at its own moment.
      required: [path, data, encoding, stat]
      properties:
        path: {$ref: '#/components/schemas/Path'}
        data: {$ref: '#/components/schemas/Data'}
        encoding: {$ref: '#/components/schemas/DataEncoding'}
        ephemeral: {const: true, description: 'It ends with its session, or it is a lock with a `ttl`. An import leaves it out.'}
        container: {const: true}
        ttl_ms: {type: integer, minimum: 1}
        next_sequence: {$ref: '#/components/schemas/NextSequence'}
        acl: {$ref: '#/components/schemas/Acl'}
        stat: {$ref: '#/components/schemas/Stat'}
    PatchReply:
      type: object
      required: [path, zxid, stat]
      properties:
        path: {$ref: '#/components/schemas/Path'}
        zxid: {$ref: '#/components/schemas/Zxid'}
        number: {type: integer, description: 'The sum, with `add`.'}
        stat: {$ref: '#/components/schemas/Stat'}
    WriteReply:
      type: object
      required: [path, zxid, stat]
      properties:
        path: {$ref: '#/components/schemas/Path', description: 'The final path, with the number of a sequential create.'}
        zxid: {$ref: '#/components/schemas/Zxid'}
        stat: {$ref: '#/components/schemas/Stat', description: After the write.}
    DeleteReply:
      type: object
      required: [deleted, more]
      properties:
        deleted: {type: integer, description: Znodes deleted by this request., minimum: 0}
        more: {type: boolean, description: Whether some are left.}
    MultiRequest:
      type: object
      required: [ops]
      additionalProperties: false
      properties:
        ops:
          type: array
          description: Only writes or only reads; at most 1,000 unless the operator set another limit.
          minItems: 1
          items:
            oneOf:
              - $ref: '#/components/schemas/CheckOp'
              - $ref: '#/components/schemas/CreateOp'
              - $ref: '#/components/schemas/SetOp'
              - $ref: '#/components/schemas/DeleteOp'
              - $ref: '#/components/schemas/GetOp'
              - $ref: '#/components/schemas/ChildrenOp'
    CheckOp:
      type: object
      description: Fails unless the znode exists and has this version.
      required: [op, path]
      additionalProperties: false
      properties:
        op: {const: check}
        path: {$ref: '#/components/schemas/Path'}
        version: {$ref: '#/components/schemas/OpVersion'}
        mzxid: {$ref: '#/components/schemas/OpMzxid'}
    CreateOp:
      type: object
      description: Fails if the znode exists.
      required: [op, path]
      additionalProperties: false
      properties:
        op: {const: create}
        path: {$ref: '#/components/schemas/Path'}
        data: {$ref: '#/components/schemas/Data'}
        encoding: {$ref: '#/components/schemas/DataEncoding', default: utf8}
        parents: {type: boolean, default: false, description: Creates missing ancestors.}
        sequential: {type: boolean, default: false}
        next_sequence: {$ref: '#/components/schemas/NextSequence'}
        ephemeral: {type: boolean, default: false}
        container: {type: boolean, default: false}
        ttl_ms: {type: integer, minimum: 1, maximum: 1099511627775}
        acl: {$ref: '#/components/schemas/Acl'}
        stat: {description: 'Ignored, so that a line of an export is an operation as it is.'}
    SetOp:
      type: object
      description: Fails unless the znode exists and has this version.
      required: [op, path, data]
      additionalProperties: false
      properties:
        op: {const: set}
        path: {$ref: '#/components/schemas/Path'}
        data: {$ref: '#/components/schemas/Data'}
        encoding: {$ref: '#/components/schemas/DataEncoding', default: utf8}
        version: {$ref: '#/components/schemas/OpVersion'}
        mzxid: {$ref: '#/components/schemas/OpMzxid'}
        next_sequence: {$ref: '#/components/schemas/NextSequence'}
    DeleteOp:
      type: object
      description: Fails unless the znode exists, has this version and has no children.
      required: [op, path]
      additionalProperties: false
      properties:
        op: {const: delete}
        path: {$ref: '#/components/schemas/Path'}
        version: {$ref: '#/components/schemas/OpVersion'}
        mzxid: {$ref: '#/components/schemas/OpMzxid'}
    GetOp:
      type: object
      required: [op, path]
      additionalProperties: false
      properties:
        op: {const: get}
        path: {$ref: '#/components/schemas/Path'}
    ChildrenOp:
      type: object
      required: [op, path]
      additionalProperties: false
      properties:
        op: {const: children}
        path: {$ref: '#/components/schemas/Path'}
    NextSequence:
      type: integer
      description: |
        The number that the next sequential child of the znode gets, unless it is further already: what an
        import says so that queues and locks keep their order.
      minimum: 0
      maximum: 2147483647
    OpVersion:
      type: integer
      description: The expected version; -1 or absent is any.
      minimum: -2147483648
      maximum: 2147483647
      default: -1
    OpMzxid:
      type: integer
      description: |
        The expected `mzxid` of the znode; otherwise the multi is `412 precondition-failed`. Unlike `version`, it also
        detects a znode that was deleted and created again.
      minimum: 0
    MultiReply:
      type: object
      required: [zxid, results]
      properties:
        zxid: {$ref: '#/components/schemas/Zxid', description: Of the change; of the state that was read if all operations are reads.}
        results:
          type: array
          description: One for each operation, in order.
          items: {$ref: '#/components/schemas/MultiResult'}
    MultiResult:
      type: object
      description: |
        `stat` for create and set (after that operation), get and children; `data` and `encoding` for
        get; `children` for children. A read of a znode that does not exist has `code` instead.
      required: [op, path]
      properties:
        op: {enum: [check, create, set, delete, get, children]}
        path: {$ref: '#/components/schemas/Path'}
        code: {$ref: '#/components/schemas/Code'}
        stat: {$ref: '#/components/schemas/Stat'}
        data: {$ref: '#/components/schemas/Data'}
        encoding: {$ref: '#/components/schemas/DataEncoding'}
        children: {type: array, items: {type: string}}
    KeptHistory:
      type: object
      required: [path, from]
      properties:
        path: {$ref: '#/components/schemas/Path'}
        from: {$ref: '#/components/schemas/Zxid', description: Any moment behind it can be gone back to.}
    WentBack:
      type: object
      required: [zxid, created, changed, deleted]
      properties:
        zxid: {$ref: '#/components/schemas/Zxid'}
        created: {type: integer, minimum: 0}
        changed: {type: integer, minimum: 0}
        deleted: {type: integer, minimum: 0}
        paths:
          type: array
          description: With `dry`, and where nothing had to change.
          items: {$ref: '#/components/schemas/Path'}
    HistoryPage:
      type: object
      required: [path, from, kept, changes, complete]
      properties:
        path: {$ref: '#/components/schemas/Path'}
        from: {$ref: '#/components/schemas/Zxid', description: All changes behind it are told.}
        kept: {type: boolean, description: 'Whether what was before each change is kept, so that one can go back.'}
        complete: {type: boolean, description: 'Whether all that was asked for is still known, back to `since` or the beginning.'}
        changes:
          type: array
          items:
            type: object
            required: [zxid, time, event, path, version]
            properties:
              zxid: {$ref: '#/components/schemas/Zxid'}
              time: {type: integer, description: 'In ms since 1970.', minimum: 0}
              user: {type: string, description: 'Who made the change, if he has shown who he is.'}
              event: {enum: [created, changed, deleted]}
              path: {$ref: '#/components/schemas/Path'}
              version: {type: integer, description: 'After the change; of a deleted znode the last one.'}
              data: {$ref: '#/components/schemas/Data', description: What the change replaced.}
              encoding: {$ref: '#/components/schemas/DataEncoding'}
        next: {$ref: '#/components/schemas/Next'}
    SessionId:
      type: string
      description: The zxid of its opening, in hexadecimal.
      pattern: '^0x[1-9a-f][0-9a-f]{0,15}$'
    TimeoutMs:
      type: integer
      description: How long the session outlives its holder's silence.
      minimum: 500
      maximum: 86400000
    SessionRequest:
      type: object
      required: [timeout_ms]
      additionalProperties: false
      properties:
        timeout_ms: {$ref: '#/components/schemas/TimeoutMs'}
        name:
          type: string
          description: Who opens it, for people; up to 128 bytes, without control characters.
          minLength: 1
          maxLength: 128
    SessionOpened:
      type: object
      required: [id, credential, timeout_ms]
      properties:
        id: {$ref: '#/components/schemas/SessionId'}
        credential: {type: string, description: For the header `Curlew-Session`; a secret.}
        timeout_ms: {$ref: '#/components/schemas/TimeoutMs'}
    Session:
      type: object
      required: [id, name, address, bound, node, timeout_ms, ctime, ephemeral_count]
      properties:
        id: {$ref: '#/components/schemas/SessionId'}
        name: {type: [string, 'null'], description: What its opener calls it.}
        address:
          type: [string, 'null']
          description: The IP address from which it was opened; behind a proxy that of the proxy.
        bound: {type: boolean, description: 'Whether a stream has bound it, whose client it ends with.'}
        node: {type: [integer, 'null'], description: 'That serves, or served, the newest such stream.'}
        timeout_ms: {$ref: '#/components/schemas/TimeoutMs'}
        ctime: {type: integer, description: 'When it was opened, in ms since 1970.', minimum: 0}
        ephemeral_count: {type: integer, description: Ephemeral znodes that it owns., minimum: 0}
    SessionOwned:
      type: object
      required: [id, name, address, bound, node, timeout_ms, ctime, ephemeral_count, paths]
      properties:
        id: {$ref: '#/components/schemas/SessionId'}
        name: {type: [string, 'null'], description: What its opener calls it.}
        address:
          type: [string, 'null']
          description: The IP address from which it was opened; behind a proxy that of the proxy.
        bound: {type: boolean, description: 'Whether a stream has bound it, whose client it ends with.'}
        node: {type: [integer, 'null'], description: 'That serves, or served, the newest such stream.'}
        timeout_ms: {$ref: '#/components/schemas/TimeoutMs'}
        ctime: {type: integer, description: 'When it was opened, in ms since 1970.', minimum: 0}
        ephemeral_count: {type: integer, description: Ephemeral znodes that it owns., minimum: 0}
        paths: {type: array, items: {$ref: '#/components/schemas/Path'}}
        next: {$ref: '#/components/schemas/Next'}
    SessionEvent:
      type: object
      description: |
        An event of a session's stream; `type` to `request_id` are the members of a problem, in
        `problem`.
      required: [event]
      properties:
        event: {type: string, description: The kind., examples: [bound]}
        zxid: {$ref: '#/components/schemas/Zxid'}
        session: {$ref: '#/components/schemas/SessionId'}
        timeout_ms: {$ref: '#/components/schemas/TimeoutMs'}
        grace_ms: {type: integer, minimum: 0, description: Of this stream; in `bound`.}
        type: {type: string}
        title: {type: string}
        status: {type: integer}
        detail: {type: string}
        code: {type: string}
        outcome: {type: string}
        retryable: {type: boolean}
        request_id: {type: string}
    Place:
      type: object
      description: Who holds, or waits.
      required: [value, ctime, path]
      properties:
        ahead: {type: integer, minimum: 1, description: How many are in front; of one that waits.}
        token: {type: integer, minimum: 1, description: Not of a place that a library of ZooKeeper has made.}
        value: {type: string, description: What it shows.}
        ctime: {type: integer, minimum: 0, description: When it was taken, in milliseconds since 1970.}
        path: {$ref: '#/components/schemas/Path'}
    Line:
      type: object
      required: [path, held, waiting]
      properties:
        path: {$ref: '#/components/schemas/Path'}
        held: {type: array, items: {$ref: '#/components/schemas/Place'}}
        waiting: {type: array, items: {$ref: '#/components/schemas/Place'}}
    LockReply:
      anyOf:
        - $ref: '#/components/schemas/Line'
        - $ref: '#/components/schemas/Place'
    LocksPage:
      type: object
      required: [locks]
      properties:
        locks: {type: array, items: {$ref: '#/components/schemas/HeldLock'}}
        next: {$ref: '#/components/schemas/Next'}
    HeldLock:
      type: object
      required: [path, token, value, ctime, waiting]
      properties:
        path: {$ref: '#/components/schemas/Path'}
        token: {type: integer, minimum: 1}
        value: {type: string, description: What the holder shows.}
        ctime: {type: integer, minimum: 0, description: 'When he came, in milliseconds since 1970.'}
        waiting: {type: integer, minimum: 0, description: 'How many wait for it; 100000 stands for more as well.'}
    GroupReply:
      anyOf:
        - $ref: '#/components/schemas/Group'
        - $ref: '#/components/schemas/Place'
        - type: array
          items: {$ref: '#/components/schemas/PrometheusTarget'}
    Group:
      type: object
      required: [path, members]
      properties:
        path: {$ref: '#/components/schemas/Path'}
        members: {type: array, items: {$ref: '#/components/schemas/Place'}}
    PrometheusTarget:
      type: object
      required: [targets, labels]
      properties:
        targets: {type: array, items: {type: string}}
        labels: {type: object, additionalProperties: {type: string}}
    PlaceTaken:
      type: object
      required: [path, token, ttl_ms]
      properties:
        path: {$ref: '#/components/schemas/Path'}
        token: {type: integer, minimum: 1}
        ttl_ms: {type: integer, minimum: 1}
    PlaceEvent:
      type: object
      required: [event]
      properties:
        event: {type: string, description: The kind., examples: [held]}
        path: {$ref: '#/components/schemas/Path'}
        zxid: {$ref: '#/components/schemas/Zxid'}
        ahead: {type: integer, minimum: 0, description: 'In `waiting`; 1,000 stands for more.'}
        token: {type: integer, minimum: 1, description: In `held`.}
        reason: {type: string, description: In `lost`., examples: [freed]}
    SessionsPage:
      type: object
      required: [sessions]
      properties:
        sessions: {type: array, items: {$ref: '#/components/schemas/Session'}}
        next: {$ref: '#/components/schemas/Next'}
    Cluster:
      type: object
      required: [cluster_id, node, leader, ballot, config_epoch, zxid, voters, tolerates, members, warnings]
      properties:
        cluster_id: {type: string, pattern: '^[0-9a-f]{32}$', description: Chosen at random when the cluster was made.}
        node: {type: integer, minimum: 0, description: 'The node that answers; 0 while it joins and has no number yet.'}
        leader: {type: [integer, 'null'], minimum: 1, description: 'The node that leads; null while this node hears of none.'}
        ballot: {type: string, pattern: '^[0-9]+\.[0-9]+$', description: 'Round and node of the highest ballot that this node takes part in. Its round grows with every change of leader.'}
        config_epoch: {type: integer, minimum: 0, description: Grows with every change of the member list.}
        zxid: {$ref: '#/components/schemas/Zxid', description: Of the state of this node.}
        voters: {type: integer, minimum: 1, description: Members that vote. More than half of them must work.}
        tolerates: {type: integer, minimum: 0, description: 'Voters that may fail now, and the others go on.'}
        members: {type: array, minItems: 1, maxItems: 12, description: 'In ascending order of id.', items: {$ref: '#/components/schemas/Member'}}
        warnings: {type: array, items: {type: string}, description: 'What is dangerous about the cluster although it works, for a person.'}
    Member:
      type: object
      description: What a member told last, also when it has been silent since; then `reason` says so.
      required: [id, role, client, peer, version, ready, reason, replaced_in_ms, zxid, lag_zxids, rtt_ms, disk_full, disk_free_bytes, access]
      properties:
        id: {type: integer, minimum: 1}
        role: {enum: [leader, follower, spare], description: 'As this node sees it; `leader` above has the same. A spare does not vote.'}
        client: {type: [string, 'null'], description: 'Where clients reach it: its `--listen`, with `https` where it has a certificate. Null when that names all addresses, or is not known.'}
        peer: {type: string, description: 'host:port for the other nodes; empty where they cannot reach it.'}
        version: {type: [string, 'null'], description: Of its program; null when it is not known.}
        ready: {type: boolean, description: Whether its `/readyz` is 200.}
        reason: {type: [string, 'null'], description: 'Why it is not ready, for a person; null when it is. What `/readyz?verbose` says there, or what keeps this node from knowing.'}
        replaced_in_ms: {type: [integer, 'null'], minimum: 0, description: 'When a spare votes in its place, if it stays silent; null while it is heard, and where no spare is ready (`--replace-after`).'}
        zxid: {$ref: '#/components/schemas/Zxid', description: Of its state.}
        lag_zxids: {type: integer, minimum: 0, description: How far it is behind the highest zxid of all members.}
        rtt_ms: {type: [number, 'null'], minimum: 0, description: 'How long a message there and its answer take; null for the node that answers, and when it is not known.'}
        disk_full: {type: boolean, description: 'It takes only reads and deletes, because its disk is nearly full.'}
        disk_free_bytes: {type: [integer, 'null'], minimum: 0, description: Free space where its data directory is; null when it is not known.}
        access: {enum: [open, closed, null], description: 'Whether clients need a token there (`closed`) or may read and write everything without one; null when it is not known.'}
    Members:
      type: object
      required: [members, invited]
      properties:
        members: {type: array, minItems: 1, maxItems: 12, items: {$ref: '#/components/schemas/MemberRow'}}
        invited:
          type: array
          maxItems: 16
          items:
            type: object
            required: [peer, until]
            properties:
              peer: {type: string, description: 'host:port of the node that may join.'}
              until: {type: integer, minimum: 0, description: 'When the invitation ends, in milliseconds since 1970.'}
    MemberRow:
      type: object
      required: [id, peer, role, wanted, state, lag_zxids, waiting_for]
      properties:
        id: {type: integer, minimum: 1, description: Given once.}
        peer: {type: string, description: 'host:port for the other nodes; empty where they cannot reach it.'}
        role: {enum: [voter, spare]}
        wanted: {enum: [as-needed, voter, spare, gone], description: 'See `PUT`; `gone` when it is to leave for good.'}
        state: {enum: [joining, catching-up, level, voting, leaving], description: 'Of a spare: `joining` until it was heard of, `level` once it is ready.'}
        lag_zxids: {type: integer, minimum: 0, description: How far it is behind the highest zxid of all members.}
        waiting_for: {type: [string, 'null'], description: 'Why it is not ready, for a person; null when it is.'}
    Leader:
      type: object
      required: [id]
      additionalProperties: false
      properties:
        id: {type: integer, minimum: 1, maximum: 65535, description: The number of the node that leads.}
    Invitation:
      type: object
      required: [peer]
      additionalProperties: false
      properties:
        peer: {type: string, minLength: 1, description: 'Where the new node is: HOST, HOST:PORT or [V6]:PORT; the port is 2190 without one.'}
    MemberWish:
      type: object
      required: [role]
      additionalProperties: false
      properties:
        role: {enum: [as-needed, voter, spare]}
    MemberWished:
      type: object
      required: [id, wanted]
      properties:
        id: {type: integer, minimum: 1}
        wanted: {enum: [as-needed, voter, spare]}
    Invited:
      type: object
      required: [peer, valid_ms]
      properties:
        peer: {type: string, description: 'host:port that is invited.'}
        valid_ms: {type: integer, minimum: 1, description: For how long.}
    Health:
      type: object
      required: [status]
      properties:
        status: {type: string}
    Root:
      type: object
      required: [name, version, about, resources]
      properties:
        name: {const: curlew}
        version: {type: string}
        about: {type: string, description: What this is.}
        write: {type: string, description: An example.}
        read: {type: string, description: An example.}
        list: {type: string, description: An example.}
        follow: {type: string, description: An example.}
        resources:
          type: object
          description: Where to go from here; name and path.
          additionalProperties: {type: string}
    ProblemSlug:
      type: string
      description: The last part of a problem's `type`.
      enum: &problem_slugs
        - bad-request
        - bad-path
        - bad-query
        - bad-header
        - bad-json
        - bad-arguments
        - invalid-acl
        - session-required
        - unauthenticated
        - no-auth
        - quota-exceeded
        - session-denied
        - cross-origin
        - tls-required
        - no-node
        - not-found
        - no-member
        - method-not-allowed
        - request-timeout
        - node-exists
        - not-empty
        - no-children-for-ephemerals
        - runtime-inconsistency
        - lock-held
        - lock-differs
        - credential-taken
        - access-full
        - member-exists
        - last-voter
        - quorum-at-risk
        - no-peer-address
        - not-level
        - session-expired
        - history-gone
        - length-required
        - bad-version
        - precondition-failed
        - lock-lost
        - future-position
        - body-too-large
        - uri-too-long
        - unsupported-encoding
        - misdirected
        - too-many-nodes
        - wrong-value
        - key-reused
        - keys-full
        - sessions-full
        - too-many-requests
        - rate-limited
        - headers-too-large
        - internal
        - overloaded
        - starting
        - draining
        - no-leader
        - behind
        - outcome-unknown
        - disk-full
        - io
        - corrupt
    Code:
      type: string
      description: ZooKeeper's name of the error, or the slug in capitals where ZooKeeper has none.
      pattern: '^[A-Z][A-Z-]*$'
    Outcome:
      type: string
      description: |
        `not_applied`: nothing happened and nothing will. `applied`: it happened. `unknown`: it may
        have happened or may still happen.
      enum: [not_applied, applied, unknown]
    ProblemKind:
      type: object
      description: What all problems of one kind have in common.
      required: [type, title, status, code, outcome, retryable]
      properties:
        type: {type: string, pattern: '^/problems/[a-z-]+$'}
        title: {type: string}
        status: {type: integer, minimum: 200, maximum: 599}
        code: {$ref: '#/components/schemas/Code'}
        outcome: {$ref: '#/components/schemas/Outcome'}
        retryable: {type: boolean}
    Problem:
      type: object
      description: An RFC 9457 problem.
      required: [type, title, status, detail, code, outcome, retryable, request_id]
      properties:
        type: {type: string, pattern: '^/problems/[a-z-]+$', description: Address of the page that explains it.}
        title: {type: string, description: 'The kind of problem, in a sentence.'}
        status: {type: integer, minimum: 400, maximum: 599, description: The HTTP status.}
        detail: {type: string, minLength: 1, description: 'This problem, in a sentence.'}
        code: {$ref: '#/components/schemas/Code'}
        outcome: {$ref: '#/components/schemas/Outcome'}
        retryable: {type: boolean, description: Whether the same request may succeed later.}
        path: {$ref: '#/components/schemas/Path', description: The znode concerned.}
        current:
          type: object
          description: On a failed precondition, or where an ephemeral is in the way, what the znode has.
          required: [version, etag]
          properties:
            version: {type: integer}
            etag: {type: string, pattern: '^"[0-9]+"$'}
            ephemeralOwner: {type: string, description: The session that an ephemeral in the way ends with.}
        user: {$ref: '#/components/schemas/UserName', description: 'Where grants do not suffice: whose.'}
        has: {$ref: '#/components/schemas/Level', description: What they give him at `path`.}
        needs: {$ref: '#/components/schemas/Level', description: What he would need there.}
        failed_op: {type: integer, minimum: 0, description: Of a multi; the index of the operation that failed.}
        results:
          type: array
          description: Of a multi; one for each operation, in order.
          items:
            type: object
            required: [code]
            properties:
              op: {enum: [check, create, set, delete, get, children]}
              path: {$ref: '#/components/schemas/Path'}
              code: {$ref: '#/components/schemas/Code'}
        zxid: {$ref: '#/components/schemas/Zxid', description: Of the state that was looked at.}
        request_id: {type: string, description: As in `X-Request-Id`.}
x-problem-slugs: *problem_slugs
