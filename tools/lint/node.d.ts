// For the type check of examples/: Node's own declarations are not on every system that has Node.
declare module 'node:*';
declare const process: {
	argv: string[];
	env: Record<string, string | undefined>;
	execPath: string;
	pid: number;
	exit(): never;
	on(event: string, listener: () => void): void;
};
