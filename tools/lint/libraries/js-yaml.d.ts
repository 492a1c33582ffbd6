// Stands in for console/js-yaml.js in the type check: the parts that the console uses.
export type Listener = (event: 'open' | 'close', state: {position: number, result: unknown}) => void;
export class Type { constructor(tag: string, options: {kind: string, multi: boolean}); }
export class Schema { extend(types: Type[]): Schema; }
export class YAMLException extends Error { reason: string; mark: {position: number}; }
export const FAILSAFE_SCHEMA: Schema;
export function loadAll(text: string, iterator: null, options: {schema: Schema, listener: Listener, json: boolean}): unknown[];
