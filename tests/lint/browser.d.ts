// For the type check of console/: what browsers have and TypeScript's own list lacks.
interface Window {
	trustedTypes?: any;
	onconnect: (event: MessageEvent) => void; // of a SharedWorker
}

// The console finds elements by selectors, which do not say what an element can do.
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
