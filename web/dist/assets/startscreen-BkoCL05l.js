
export{r as StartScreen}from"./startscreen-DeiE44J1.js";