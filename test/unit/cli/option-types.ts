import { expectTypeOf } from 'vitest';
import type { Context } from '../../../src/cli/commands.ts';

// Only the compiler runs this file.
type Up = Context<'up'>['options'];
expectTypeOf<Up['keepFailed']>().toEqualTypeOf<boolean | undefined>();
expectTypeOf<Up['samples']>().toEqualTypeOf<boolean | undefined>();
expectTypeOf<Up['nodes']>().toEqualTypeOf<number | undefined>();
expectTypeOf<Up['only']>().toEqualTypeOf<string[] | undefined>();
expectTypeOf<Up['runtime']>().toEqualTypeOf<'auto' | 'docker' | 'process' | undefined>();
expectTypeOf<Up>().not.toHaveProperty('keepFaild');
expectTypeOf<Context<'run'>['options']>().not.toHaveProperty('samples');
expectTypeOf<Context<'logs'>['options']['follow']>().toEqualTypeOf<boolean | undefined>();
expectTypeOf<Context<'deploy'>['arguments']['file']>().toEqualTypeOf<string[]>();
expectTypeOf<Context<'scale'>['arguments']['app']>().toEqualTypeOf<string>();
expectTypeOf<Context<'samples'>['arguments']['action']>().toEqualTypeOf<'list' | 'deploy' | 'remove' | undefined>();
