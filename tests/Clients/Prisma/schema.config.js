// Prisma's native schema engine is in no package registry. Version 6 is the last whose command line can use the engine's WebAssembly build,
// through a driver adapter. That path has three faults, with PostgreSQL as well, which are worked around here.
import { PrismaPg } from '@prisma/adapter-pg';
import pg from 'pg';

const { CHAR, TEXT } = pg.types.builtins;

// The adapter cannot read the type "char" of the catalogs, so it is told that such columns are text.
class Client extends pg.Client {
  query(query, values, callback) {
    return super.query(query, values, callback && ((error, result) => {
      result?.fields?.filter((field) => field.dataTypeID === CHAR).forEach((field) => (field.dataTypeID = TEXT));
      callback(error, result);
    }));
  }
}

// The engine never cancels its timeouts, which keep a finished command alive for up to a minute.
const startTimer = globalThis.setTimeout;
globalThis.setTimeout = (action, milliseconds, ...rest) => {
  const timer = startTimer(action, milliseconds, ...rest);
  return milliseconds >= 10_000 ? timer.unref() : timer;
};

const options = { Client, allowExitOnIdle: true };

// The adapter drops its shadow database before it disconnects from it. This one disconnects first.
class Adapter extends PrismaPg {
  async connectToShadowDb() {
    const [main, database] = [await this.connect(), `shadow_${crypto.randomUUID().replaceAll('-', '')}`];
    await main.executeScript(`CREATE DATABASE ${database}`);
    const shadow = await new PrismaPg({ ...options, database }).connect();
    shadow.dispose = async () => {
      await shadow.underlyingDriver().end();
      await main.executeScript(`DROP DATABASE ${database}`);
    };
    return shadow;
  }
}

export default { schema: 'schema.prisma', experimental: { adapter: true }, engine: 'js', adapter: async () => new Adapter(options) };
