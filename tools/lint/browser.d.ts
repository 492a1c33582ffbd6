// For the type check of console/: browser features that TypeScript's own declarations lack.
interface Window {
	trustedTypes?: any;
	onconnect: (event: MessageEvent) => void; // in a SharedWorker
}

// The console finds elements by selectors, which give only the generic types. Add the members that it uses to those.
interface Element {
	dateTime: string;
	dataset: DOMStringMap;
	hash: string;
	href: string;
	focus(): void;
}
interface EventTarget {
	matches(selectors: string): boolean;
}
