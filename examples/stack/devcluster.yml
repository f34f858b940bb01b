version: 1
name: notes
apps: [marathon.json]
samples: false
runtime: docker

build:
  - app: /web
    context: web
    live: { folders: { src: /app/src } }

loadBalancer: true
prepare:
  - { app: /web, run: node migrate.js }

catalog:
  - {entry: postgres, options: {database: notes}}

network:
  allowed: []
  aliases:
    db.example.com: postgres

patches:
  - app: /web
    set:
      env.DATABASE_URL: "{{catalog.postgres.url}}"
