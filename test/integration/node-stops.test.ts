import { describe } from 'vitest';
import { testNodeStops } from './node-stops.ts';
import { createWorkspace } from './workspace.ts';

describe('a node of local processes', () => testNodeStops(createWorkspace));
