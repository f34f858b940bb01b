FROM node:26-alpine
COPY server.mjs /app/server.mjs
EXPOSE 3000
CMD ["node", "/app/server.mjs"]
