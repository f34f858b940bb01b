FROM node:22-alpine
COPY server.mjs /app/server.mjs
EXPOSE 3000
CMD ["node", "/app/server.mjs"]
