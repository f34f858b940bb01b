import postgres from 'postgres';

const sql = postgres(process.env.DATABASE_URL);
await sql`create table if not exists notes (id serial primary key, body text not null)`;
await sql.end();
