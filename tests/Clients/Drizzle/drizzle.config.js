export default { dialect: 'postgresql', schema: './schema.js', out: process.env.OUT ?? './migrations', dbCredentials: { url: process.env.DATABASE_URL } };
