// The types that several modules of the web UI share.

/** Child is the content of an element. Lists are flattened, and false, null and undefined are omitted. */
type Child = Node | string | number | false | null | undefined | readonly Child[];

type AttributeValue = string | number | boolean | null | undefined | URL;

/** Attributes holds the attributes of an element, and its event listeners under names such as onclick. */
type Attributes = {
  [Type in keyof HTMLElementEventMap as `on${Type}`]?: (event: HTMLElementEventMap[Type]) => void;
} & {
  [name: string]: AttributeValue | ((event: never) => void);
};

type Input = HTMLInputElement | HTMLSelectElement;

/** Selected is the type of the elements that a CSS selector matches. */
type Selected<Selector extends string> = Selector extends keyof HTMLElementTagNameMap
  ? HTMLElementTagNameMap[Selector]
  : Selector extends `${string}select${string}`
    ? Input
    : Selector extends `${string}input${string}`
      ? HTMLInputElement
      : HTMLElement;

/** Timer is the ID of a timeout or an interval, or undefined if there is none. */
type Timer = number | undefined;

/** Stop ends a subscription, or the updates of a screen. */
type Stop = () => void;

/** RouteParams holds the query parameters of the URL fragment, and its second path segment as id. */
type RouteParams = Record<string, string | undefined>;

/** ScreenModule is a module that main.js can show. */
interface ScreenModule {
  title(params: RouteParams): string;
  show(root: HTMLElement, params: RouteParams): Stop | void | Promise<Stop | void>;
}

/** Outcome is true if a command was applied successfully, "batched" if it was added to the batch, and otherwise false. */
type Outcome = boolean | "batched";

interface ButtonOptions {
  /** The heading of the dialog that the button opens. The default is its label. */
  title?: string;
  class?: string | false;
  /** The permission without which there is no button. The default is write. */
  permission?: PermissionLevel;
}

/** MenuItem is a button and its description. It is omitted if there is no button. */
type MenuItem = [button: Child, description?: string];

/** Choice is a value, or a value and its label. */
type Choice = string | [value: string, label: string];

/** KnownOption describes an option for which a form can show a field. */
type KnownOption = Partial<api.AgentParameter> & { name: string };

type OptionTables = api.CommandCatalog["options"];

/** Control edits one parameter. read returns the value to send, or undefined to omit the parameter. */
interface Control {
  element: HTMLElement;
  read(): unknown;
}

interface ControlContext {
  /** The configuration including the batch. It is missing if it is not needed, or if cluster services are stopped. */
  config?: api.Config | null;
  tables: OptionTables;
}

/** ControlSpec is a parameter's descriptor, in which a form can replace any property. */
interface ControlSpec extends Partial<Omit<api.CommandParameter, "choices" | "options">> {
  /** The initial value. For pairs, it is an object or a list of api.ConfigValue. */
  value?: unknown;
  /** The default is the objects that "refers" names. */
  choices?: Choice[] | ((config: api.Config) => Choice[]);
  /** Accept values other than the choices, such as the name of a new group. */
  open?: boolean;
  /** Mask the input. */
  secret?: boolean;
  /** For pairs: the known options, or the name of their table. */
  options?: string | KnownOption[];
  /** For pairs: the names that always have a field, or true for all known options. */
  show?: string[] | true;
  /** For pairs: send all values. By default, only changed values are sent, and "" for a cleared one. */
  whole?: boolean;
  /** Replaces the control of the type. */
  control?: ControlFactory;
}

/** ResolvedSpec is a ControlSpec whose choices have been looked up. */
type ResolvedSpec = Omit<ControlSpec, "choices"> & { choices?: Choice[] };

type ControlFactory = (spec: ResolvedSpec, context: ControlContext) => Control;

/** FieldSpec is a parameter's name, or a ControlSpec for it. A name that starts with "_" is passed only to build. */
type FieldSpec = string | (ControlSpec & { name: string });

interface FormOptions {
  /** The heading of the dialogs, and the accessible name of the form. */
  title?: string;
  /** Shown above the fields. */
  intro?: Child;
  /** Parameters that are sent but not shown. */
  fixed?: Params;
  /** The fields, in order. The default is every parameter that is not fixed, optional or an override. */
  fields?: (FieldSpec | false | undefined)[];
  /** The initial values, by field name. */
  values?: Params;
  /** Adjusts the request before it is sent. */
  build?: ((params: Params) => Command) | null;
  /** Requests that run before the command in the same change. */
  before?: api.CommandRequest[];
  /** Replaces the check and the plan dialog. An error that it throws is shown in the form. */
  submit?: (command: string, params: Params) => Promise<Outcome>;
  /** Called when the command was applied, but not when it was added to the batch. */
  onApplied?: (params: Params) => void;
  /** Called when the command was applied or added to the batch. */
  onDone?: () => void;
  onCancel?: () => void;
  submitLabel?: string;
}

/** Wizard is a form's content. steps returns the steps of its batch, and next returns the URL that shows the result. */
interface Wizard {
  content: Child;
  steps(): api.CommandRequest[];
  next(): string;
}
