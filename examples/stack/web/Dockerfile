FROM node:26-alpine
WORKDIR /app
COPY package.json .
RUN npm install
COPY *.js ./
COPY src src
CMD ["node", "src/server.js"]
